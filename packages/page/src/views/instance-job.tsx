/** The input, the result and the log of an enqueued job. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { RESULT_VARIABLE } from '../../../../broker/src/core/protocol/job-definition.ts';
import { type Item, search } from '../api.ts';
import { Json } from '../parts/json.tsx';
import { useAnswer } from '../use-answer.ts';
import { t } from '../words.ts';
import type { Details } from './instance-data.ts';
import { Variables } from './instance-details.tsx';
import { JobLog } from './instance-row-details.tsx';

/** A search cuts a long result, so the whole one is read on request. */
function Result({ variable: { variableKey, value, isTruncated } }: { readonly variable: Item<'variables'> }): JSX.Element {
  const [wantsAll, setWantsAll] = useState(false);
  const { value: whole } = useAnswer(`${variableKey} ${wantsAll}`, async () =>
    wantsAll ? (await search('variables', { filter: { variableKey }, fullValues: true })).items[0]?.value : undefined,
  );
  const isCut = isTruncated && whole === undefined;
  return (
    <>
      <Json text={whole ?? value} isCut={isCut} isIndented />
      {isCut && (
        <button type="button" class="plain" onClick={() => setWantsAll(true)}>
          {t('Show more')}
        </button>
      )}
    </>
  );
}

export function JobCards({ details }: { readonly details: Details }): JSX.Element {
  const { instance, variables, progress } = details;
  const result = variables.find(({ name }) => name === RESULT_VARIABLE);
  const hasResult = result !== undefined && result.value !== '{}';
  const [reported] = progress;
  const without = instance.state === 'TERMINATED' ? t('It has ended here without a result.') : t('It has no result yet.');
  return (
    <>
      <div class="halves job-data">
        <section class="card">
          <h2>{t('Input')}</h2>
          <Variables details={{ ...details, variables: variables.filter((variable) => variable !== result) }} />
        </section>
        <section class="card">
          <h2>{t('Result')}</h2>
          {hasResult && <Result variable={result} />}
          {!hasResult && <p class="dim">{instance.state === 'COMPLETED' ? t('Its handler returned nothing.') : without}</p>}
        </section>
      </div>
      {reported !== undefined && (
        <section class="card log-card">
          <h2>{t('Log')}</h2>
          <JobLog jobKey={reported.jobKey} droppedCount={reported.droppedLineCount} />
        </section>
      )}
    </>
  );
}
