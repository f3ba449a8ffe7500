/**
 * Shows a JSON value. An *envelope*, which an SDK's payload codec has put in place of a sealed (encrypted), externally stored or binary
 * value, is shown as a short label.
 */
import type { JSX } from 'preact';
import { type EnvelopeSummary, withEnvelopeLabels } from '../../../../broker/src/summaries/envelopes.ts';
import type { Text } from '../chinese.ts';
import { t } from '../words.ts';
import './json.css';

const ENVELOPE_LABELS: Readonly<Record<EnvelopeSummary['form'], Text>> = {
  sealed: 'sealed for {subject}',
  stored: 'stored, {bytes} bytes',
  'sealed and stored': 'sealed for {subject} and stored, {bytes} bytes',
  binary: 'binary',
  cut: 'sealed or binary',
};

/** A value of more characters may have a scroll bar, which the keyboard must reach. */
const SCROLLS_FROM_LENGTH = 100;
/** Surrounds a label. JSON text cannot have this character. */
const BORDER = '\0';

/** Returns the text with `<label>` for each envelope. */
export function labelled(json: string, border = ''): string {
  return withEnvelopeLabels(json, ({ form, ...facts }) => border + t(ENVELOPE_LABELS[form], facts) + border);
}

/** Writes lists and objects in several lines, if that keeps all digits of their numbers. */
export function indented(json: string): string {
  try {
    const value: unknown = JSON.parse(json);
    const compact = json.replace(/("[^"\\]*(?:\\.[^"\\]*)*")|\s+/g, '$1');
    return JSON.stringify(value) === compact ? JSON.stringify(value, null, 2) : json;
  } catch {
    return json;
  }
}

interface JsonProps {
  readonly text: string;
  /** Whether the text is only the beginning. */
  readonly isCut: boolean;
  readonly isIndented?: boolean;
}

export function Json({ text, isCut, isIndented = false }: JsonProps): JSX.Element {
  const shown = labelled(isIndented ? indented(text) : text, BORDER);
  const parts = shown.split(new RegExp(`<${BORDER}(.*?)${BORDER}>`));
  return (
    <pre tabIndex={isIndented || shown.length > SCROLLS_FROM_LENGTH ? 0 : undefined}>
      {parts.map((part, index) =>
        index % 2 === 0 ? (
          part
        ) : (
          <span key={`${index} ${part}`} class="envelope">
            {part}
          </span>
        ),
      )}
      {isCut && '…'}
    </pre>
  );
}
