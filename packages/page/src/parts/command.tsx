/** A command for the terminal, with a button that copies it. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { t } from '../words.ts';

/** How long the button says that it has copied, ms. */
const SAID_MS = 1_200;

/** The footer of a view: the CLI command that shows the same data. */
export function SameCommand({ text }: { readonly text: string }): JSX.Element {
  return (
    <section>
      <p class="dim">{t('Command line')}</p>
      <Command text={text} />
    </section>
  );
}

export function Command({ text }: { readonly text: string }): JSX.Element {
  const [isCopied, setCopied] = useState(false);
  const copy = (): void => {
    void navigator.clipboard.writeText(text).then(() => {
      setCopied(true);
      setTimeout(() => setCopied(false), SAID_MS);
    });
  };
  return (
    <p class="command">
      <code>
        {text.split(' ').map((word, index) => (
          // A browser would break the line between the hyphens of a flag.
          <span key={index}>{`${index === 0 ? '' : ' '}${word}`}</span>
        ))}
      </code>{' '}
      <button type="button" class="plain" onClick={copy}>
        {t(isCopied ? 'Copied' : 'Copy')}
      </button>
    </p>
  );
}
