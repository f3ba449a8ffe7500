/** The limits of job types, with their use and their busiest keys. */
import type { JSX } from 'preact';
import { link, type Query } from '../address.ts';
import { type JobLimit, type JobLimitUse, limitChanges, limitsOf, removeLimit, setLimit } from '../limits.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { SameCommand } from '../parts/command.tsx';
import { ask } from '../parts/dialog.tsx';
import { Pending } from '../parts/pending.tsx';
import { Row } from '../parts/table.tsx';
import { terminalCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { count, t } from '../words.ts';

const PERIODS: Readonly<Record<number, string>> = { 1000: 's', 60000: 'm', 3600000: 'h', 86400000: 'd' };

/** As `millrace limit` takes it. */
function periodText(ms: number): string {
  return PERIODS[ms] ?? (ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`);
}

/** What is no number goes to the broker as it is. For the broker 0 is no cap, the opposite of what a person means by it. */
function numberOf(text = ''): unknown {
  if (text.trim() !== '' && Number(text) === 0)
    throw new Error(t('A limit is at least 1. To stop all jobs of the type, suspend it under Jobs. For no cap, leave the field empty.'));
  return text.trim() === '' ? 0 : Number.isFinite(Number(text)) ? Number(text) : text;
}

function askToSet(limit?: JobLimit): void {
  const periodMs = String(limit?.ratePeriodMs || 1000);
  const periods = [...new Set([...Object.keys(PERIODS), periodMs])];
  ask({
    title: limit === undefined ? t('Set a limit') : t('Change the limit of {type}', { type: limit.type }),
    preview: t('It holds for all workers together, also for jobs that wait already. Empty fields limit nothing.'),
    fields: [
      ...(limit === undefined ? [{ name: 'type', label: t('Job type'), isRequired: true }] : []),
      { name: 'concurrency', label: t('Most jobs at once'), value: String(limit?.concurrency || '') },
      { name: 'rateCount', label: t('Most starts in a period'), value: String(limit?.rateCount || '') },
      {
        name: 'ratePeriodMs',
        label: t('Period'),
        value: periodMs,
        options: periods.map((value) => ({ value, label: periodText(Number(value)).replace(/^\D/, '1$&') })),
      },
      { name: 'by', label: t('For each value of a FEEL expression, such as =customer'), value: limit?.by ?? '' },
    ],
    button: t('Save'),
    run: ({ type = limit?.type, concurrency, rateCount, ratePeriodMs, by = '' }) =>
      setLimit({
        type,
        concurrency: numberOf(concurrency),
        rateCount: numberOf(rateCount),
        ratePeriodMs: Number(ratePeriodMs),
        by: by.trim(),
      }),
  });
}

function askToRemove({ type }: JobLimit): void {
  ask({
    title: t('Remove the limit of {type}', { type }),
    preview: t('Workers then get waiting jobs as fast as they ask for them.'),
    button: t('Remove'),
    run: () => removeLimit(type),
  });
}

function UseHeads(): JSX.Element {
  return (
    <>
      <th class="number">{t('Running')}</th>
      <th class="number">{t('Waiting jobs')}</th>
    </>
  );
}

function LimitPanel({ limit }: { readonly limit: JobLimitUse }): JSX.Element {
  const { type, by, awaitedPartitions, differsBetweenClusters } = limit;
  const { value: keys = [] } = useAnswer(`${type} ${by}`, async () => (by === '' ? [] : (await limitsOf(type)).items[0]?.keys));
  return (
    <aside class="panel">
      <h2>
        <a href={link('/jobs', { type })}>
          <code>{type}</code>
        </a>
      </h2>
      <div class="row">
        <ActionButton onClick={() => askToSet(limit)}>{t('Change the limit…')}</ActionButton>
        <ActionButton onClick={() => askToRemove(limit)}>{t('Remove…')}</ActionButton>
      </div>
      {awaitedPartitions.length > 0 && (
        <p class="warning">{t('No job starts until partition {ids} has the new limit.', { ids: awaitedPartitions.join(', ') })}</p>
      )}
      {differsBetweenClusters && <p class="warning">{t('The limit is not the same in all clusters. Set it again.')}</p>}
      {keys.length > 0 && (
        <table class="fixed">
          <thead>
            <tr>
              <th>{by}</th>
              <UseHeads />
            </tr>
          </thead>
          <tbody>
            {keys.map(({ key, running, waiting }) => (
              <tr key={key}>
                <td title={key}>{key || <span class="dim">{t('none')}</span>}</td>
                <td class="number">{count(running)}</td>
                <td class="number">{count(waiting)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      <SameCommand text={terminalCommand(['limits', type])} />
    </aside>
  );
}

function LimitTable({ limits, chosen }: { readonly limits: readonly JobLimitUse[]; readonly chosen: JobLimitUse }): JSX.Element {
  return (
    <table class="fixed">
      <thead>
        <tr>
          <th>{t('Job type')}</th>
          <th class="number">{t('Concurrency')}</th>
          <th class="number">{t('Rate')}</th>
          <th>{t('For each')}</th>
          <UseHeads />
        </tr>
      </thead>
      <tbody>
        {limits.map(({ type, concurrency, rateCount, ratePeriodMs, by, running, waiting }) => (
          <Row key={type} to={link('/limits', { type })} isSelected={type === chosen.type}>
            <td title={type}>
              <code>{type}</code>
            </td>
            <td class="number">{concurrency === 0 ? '–' : count(concurrency)}</td>
            <td class="number">{rateCount === 0 ? '–' : `${rateCount}/${periodText(ratePeriodMs)}`}</td>
            <td title={by}>{by === '' ? '–' : <code>{by}</code>}</td>
            <td class="number">{count(running)}</td>
            <td class="number">{count(waiting)}</td>
          </Row>
        ))}
      </tbody>
    </table>
  );
}

export function Limits({ query }: { readonly query: Query }): JSX.Element {
  const { value, problem } = useAnswer(`limits ${limitChanges.value}`, () => limitsOf());
  if (value === undefined) return <Pending problem={problem} />;
  const { items, isIncomplete, gaps } = value;
  const chosen = items.find(({ type }) => type === query['type']) ?? items[0];
  return (
    <>
      <h1>{t(chosen === undefined ? 'No job type has a limit.' : 'Limits of job types')}</h1>
      <p>
        <ActionButton onClick={() => askToSet()}>{t('Set a limit…')}</ActionButton>
      </p>
      {gaps.map((gap) => (
        <p key={gap} class="warning">
          {gap}
        </p>
      ))}
      {isIncomplete && gaps.length === 0 && <p class="warning">{t('A partition has not answered, so its jobs are not counted.')}</p>}
      {chosen !== undefined && (
        <div class="side">
          <LimitTable limits={items} chosen={chosen} />
          <LimitPanel key={chosen.type} limit={chosen} />
        </div>
      )}
    </>
  );
}
