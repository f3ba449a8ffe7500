/** Job types: how many jobs wait, for how long, and which workers were seen. */

import type { JSX } from 'preact';
import { link, type Query } from '../address.ts';
import { type Page, type Statistics, search, statistics } from '../api.ts';
import { Command, SameCommand } from '../parts/command.tsx';
import { Pending } from '../parts/pending.tsx';
import { SuspendButton } from '../parts/suspension.tsx';
import { Row } from '../parts/table.tsx';
import { terminalCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { useChosen } from '../use-chosen.ts';
import { age, clock, count, t } from '../words.ts';

type JobGroup = Statistics['jobs']['item'];

/** Jobs of one type that are listed, the oldest first. */
const OLDEST = 10;
/** Jobs that are looked through for the workers of a type, the latest first. */
const SEEN_MAX = 500;

/** States that only a worker brings about. */
const ANSWERED = ['COMPLETED', 'FAILED', 'ERROR_THROWN', 'TIMED_OUT'] as const;

/** What the latest jobs of a type tell about one worker. */
interface Worker {
  readonly name: string;
  /** Jobs that it has at present. */
  readonly working: number;
  readonly completed: number;
  readonly failed: number;
  readonly lastSeen: string;
}

async function workersOf(type: string): Promise<readonly Worker[]> {
  const latest = (filter: object): Promise<Page<'jobs'>> =>
    search('jobs', { filter: { type, ...filter }, sort: [{ field: 'lastUpdateTime', order: 'DESC' }], page: { limit: SEEN_MAX } });
  // Workers need not give a name.
  const pages = await Promise.all([
    latest({ worker: { $neq: '' } }),
    latest({ worker: '', deadline: { $exists: true }, state: { $notIn: ANSWERED } }),
    latest({ worker: '', state: { $in: ANSWERED } }),
  ]);
  const items = pages.flatMap((page) => page.items);
  return [...Map.groupBy(items, ({ worker }) => worker)].map(([name, jobs]) => ({
    name,
    working: jobs.filter(({ endTime, deadline }) => endTime === null && deadline !== null && Date.parse(deadline) > Date.now()).length,
    completed: jobs.filter(({ state }) => state === 'COMPLETED').length,
    failed: jobs.filter(({ state }) => state === 'FAILED').length,
    lastSeen: jobs[0]?.lastUpdateTime ?? '',
  }));
}

function Workers({ type }: { readonly type: string }): JSX.Element {
  const { value } = useAnswer(type, () => workersOf(type));
  if (value === undefined) return <p class="dim loading">{t('Loading…')}</p>;
  if (value.length === 0)
    return (
      <>
        <p class="warning">{t('No worker has taken a job of this type. Start one:')}</p>
        <Command text={terminalCommand(['worker', type], { handler: './your-program' })} />
      </>
    );
  return (
    <table class="fixed">
      <thead>
        <tr>
          <th>{t('Worker')}</th>
          <th class="number" style="width:52px">
            {t('Now')}
          </th>
          <th class="number" style="width:76px">
            {t('Completed')}
          </th>
          <th class="number" style="width:56px">
            {t('Failed')}
          </th>
          <th class="number time">{t('Last seen')}</th>
        </tr>
      </thead>
      <tbody>
        {value.map(({ name, working, completed, failed, lastSeen }) => (
          <tr key={name}>
            <td title={name}>{name || t('without a name')}</td>
            <td class="number">{count(working)}</td>
            <td class="number">{count(completed)}</td>
            <td class="number">{count(failed)}</td>
            <td class="number">{clock(lastSeen)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function ageOf({ oldestCreationTime }: JobGroup): number {
  return oldestCreationTime === null ? 0 : Date.now() - Date.parse(oldestCreationTime);
}

function TypePanel({ type }: { readonly type: string }): JSX.Element {
  const { value } = useAnswer(type, () =>
    search('jobs', { filter: { type, endTime: { $exists: false }, retries: { $gt: 0 } }, page: { limit: OLDEST } }),
  );
  return (
    <aside class="panel">
      <h2>
        <code>{type}</code>
      </h2>
      <SuspendButton target={{ kind: 'JOB_TYPE', name: type }} />
      {value !== undefined && value.items.length > 0 && (
        <table class="fixed">
          <thead>
            <tr>
              <th style="width:160px">{t('Oldest')}</th>
              <th class="time">{t('Created')}</th>
              <th>{t('Worker')}</th>
            </tr>
          </thead>
          <tbody>
            {value.items.map(({ jobKey, processInstanceKey, creationTime, worker, deadline }) => (
              <tr key={jobKey}>
                <td>
                  <a href={link(`/instances/${processInstanceKey}`)}>{processInstanceKey}</a>
                </td>
                <td>{creationTime === null ? '' : clock(creationTime)}</td>
                <td title={worker}>{deadline === null ? <span class="dim">{t('none')}</span> : worker || t('without a name')}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      <Workers type={type} />
      <p class="dim">{t('Worker statistics cover the latest {n} jobs.', { n: SEEN_MAX })}</p>
      <SameCommand text={terminalCommand(['jobs', type])} />
    </aside>
  );
}

export function Jobs({ query }: { readonly query: Query }): JSX.Element {
  const { value: groups, problem } = useAnswer('jobs', () => statistics('jobs', {}));
  const sorted = (groups ?? []).toSorted((left, right) => ageOf(right) - ageOf(left));
  const chosen = useChosen(sorted, (group) => group.type, query['type']);
  if (groups === undefined) return <Pending problem={problem} />;
  const type = query['type'] ?? chosen?.type;
  if (type === undefined) return <h1>{t('No jobs are open.')}</h1>;
  const waiting = groups.reduce((sum, group) => sum + group.waiting, 0);
  return (
    <>
      <h1>{t('{n} jobs are open', { n: waiting })}</h1>
      <div class="side">
        <table class="fixed">
          <thead>
            <tr>
              <th>{t('Job type')}</th>
              <th class="wide">{t('Process')}</th>
              <th class="number" style="width:120px">
                {t('Open')}
              </th>
              <th class="number" style="width:84px">
                {t('Oldest')}
              </th>
              <th class="number" style="width:110px">
                {t('Out of retries')}
              </th>
            </tr>
          </thead>
          <tbody>
            {sorted.map((group) => (
              <Row
                key={`${group.type} ${group.processDefinitionId}`}
                to={link('/jobs', { type: group.type })}
                isSelected={group.type === type}
              >
                <td title={group.type}>
                  <code>{group.type}</code>
                </td>
                <td class="wide">{group.processDefinitionId}</td>
                <td class="number">
                  {count(group.waiting)}
                  {group.suspended > 0 && <div class="dim">{t('{n} suspended', { n: group.suspended })}</div>}
                </td>
                <td class="number">{group.oldestCreationTime === null ? '–' : age(group.oldestCreationTime)}</td>
                <td class={`number ${group.failed > 0 ? 'bad' : 'dim'}`}>{count(group.failed)}</td>
              </Row>
            ))}
          </tbody>
        </table>
        <TypePanel key={type} type={type} />
      </div>
    </>
  );
}
