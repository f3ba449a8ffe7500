/** Shows the output that the handler of a run (an enqueued job) has emitted while it worked. */
import type { JSX } from 'preact';
import { labelled } from '../parts/json.tsx';
import { t } from '../words.ts';
import { joined } from './latest-output.ts';
import type { LiveRun } from './live-run.ts';

export function RunOutput({ live }: { readonly live: LiveRun }): JSX.Element | null {
  const { pieces, isCut } = live.output.value;
  if (pieces.length === 0) return null;
  return (
    <section class="card">
      <h2>{t('Output')}</h2>
      {isCut && <p class="dim">{t('Earlier output is not shown.')}</p>}
      <div class="job-log run-output" role="group" aria-label={t('Output')} tabIndex={0}>
        <div>
          {joined(pieces).map(({ name, step, text, isText }, at) => (
            <div key={at}>
              <p>{step === undefined ? name : `${step} › ${name}`}</p>
              <code>{isText ? text : labelled(text)}</code>
            </div>
          ))}
        </div>
      </div>
    </section>
  );
}
