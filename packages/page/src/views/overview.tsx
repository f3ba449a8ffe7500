/** The start view: what needs a person's attention, summed up in its heading, and which processes run. A *run* is an enqueued job. */

import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { jobProcessId } from '../../../../broker/src/core/protocol/job-definition.ts';
import { acrossVersions } from '../../../../broker/src/summaries/error-groups.ts';
import { jobsByPhase } from '../../../../broker/src/summaries/job-counts.ts';
import { link, type Query } from '../address.ts';
import type { JobGroup } from '../api.ts';
import { search, statistics } from '../api.ts';
import { brokerNowMs } from '../broker-clock.ts';
import { causeAddress, type ErrorGroup, errorGroups, errorText } from '../causes.ts';
import { type Elements, nameOf, useElements } from '../elements.ts';
import { missingClusters } from '../fleet.ts';
import { titleOf } from '../instances.ts';
import { later } from '../later.ts';
import { cappedTypes } from '../limits.ts';
import { Charts } from '../parts/charts.tsx';
import { Diagram } from '../parts/diagram.tsx';
import { InTime } from '../parts/in-time.tsx';
import { InstanceTable, type ListedInstance, withPlaces } from '../parts/instance-table.tsx';
import { LatestActions } from '../parts/latest-actions.tsx';
import { PausedSchedules, usePausedSchedules } from '../parts/paused-schedules.tsx';
import { Pending } from '../parts/pending.tsx';
import { Mark } from '../parts/state.tsx';
import { SuspendedList } from '../parts/suspension.tsx';
import { Row } from '../parts/table.tsx';
import { figuresNow } from '../process-figures.ts';
import { type Process, processesOf } from '../processes.ts';
import { CountsOfType } from '../runs/counts.tsx';
import { ErrorTable } from '../runs/errors.tsx';
import { type RunError, urgentRunErrors } from '../runs/queries.ts';
import { runsAddress } from '../runs/selection.ts';
import type { Schedule } from '../schedules.ts';
import { ofProcess, withTenants } from '../tenants.ts';
import { headOf } from '../trace-in-message.ts';
import { useAnswer } from '../use-answer.ts';
import { useChosen } from '../use-chosen.ts';
import { age, clock, count, t } from '../words.ts';
import { WorksNow } from './incidents.tsx';
import { NothingDeployed, SuspendedCount } from './processes.tsx';

/** Jobs that wait for longer are listed, ms: then there is probably no worker for them. */
const LONG_WAIT_MS = 60_000;
/** Time between two queries for the limits, ms. Each is a command in the log of every partition. */
const LIMITS_PAUSE_MS = 10_000;
/** Causes that are listed here; the view of incidents has all. */
const CAUSES_MAX = 8;
/** Instances that are listed. */
const LATEST = 10;

interface Situation {
  readonly processes: readonly Process[];
  readonly incidents: readonly ErrorGroup[];
  /** Failed runs. Their incidents are not in `incidents`. */
  readonly failedRuns: readonly RunError[];
  readonly jobs: readonly JobGroup[];
  /** Job types that keep failing. Their first incident may be hours away. */
  readonly failing: readonly JobGroup[];
  readonly firstTask: { readonly processInstanceKey: string; readonly title: string; readonly elementName: string } | undefined;
}

async function firstTask(): Promise<Situation['firstTask']> {
  const { items } = await search('userTasks', { filter: { state: 'CREATED' }, page: { limit: 1 } });
  const [task] = items;
  if (task === undefined) return undefined;
  const { processInstanceKey, name, elementId } = task;
  const found = await search('processInstances', { filter: { processInstanceKey } });
  return {
    processInstanceKey,
    title: found.items[0] === undefined ? processInstanceKey : titleOf(found.items[0]),
    elementName: name ?? elementId,
  };
}

async function situation(): Promise<Situation> {
  const [definitions, incidents, jobs, task, failedRuns] = await Promise.all([
    statistics('processInstances', {}),
    errorGroups(),
    statistics('jobs', { withLeases: true }),
    firstTask(),
    urgentRunErrors(),
  ]);
  const ofRuns = new Set(failedRuns.map(({ type }) => jobProcessId(type)));
  const isLong = ({ oldestCreationTime }: JobGroup): boolean =>
    oldestCreationTime !== null && brokerNowMs() - Date.parse(oldestCreationTime) > LONG_WAIT_MS;
  return {
    processes: processesOf(definitions),
    incidents: acrossVersions(incidents.filter(({ processDefinitionId }) => !ofRuns.has(processDefinitionId))),
    failedRuns,
    jobs: jobs.filter(isLong).map((group) => ({ ...group, waiting: jobsByPhase(group).waiting })),
    failing: jobs.filter(({ failing }) => failing !== undefined).sort((one, other) => (other.failing ?? 0) - (one.failing ?? 0)),
    firstTask: task,
  };
}

interface Latest {
  readonly instances: readonly ListedInstance[];
  /** Whether there are more. */
  readonly hasMore: boolean;
}

async function latestInstances(): Promise<Latest> {
  // Asked together with others, a slow search would delay their answers.
  await later();
  const { items, totalItems } = await search('processInstances', {
    filter: { parentProcessInstanceKey: { $exists: false } },
    sort: [{ field: 'startDate', order: 'DESC' }],
    page: { limit: LATEST },
  });
  return { instances: await withPlaces(items), hasMore: totalItems > LATEST };
}

interface SituationProps extends Situation {
  readonly elements: ReadonlyMap<string, Elements>;
}

/** Says when most of the incidents happened, whether others have passed since, and leads to the repair. */
function LargestCause({ group, elements }: { readonly group: ErrorGroup; readonly elements: SituationProps['elements'] }): JSX.Element {
  const { processDefinitionKey, elementId, incidentCount: n, firstCreationTime, lastCreationTime, lastCompletionTime } = group;
  const element = nameOf(elements, processDefinitionKey, elementId);
  return (
    <>
      <span>
        {t('{n} stopped at {element} from {first} to {last}.', {
          n,
          element,
          first: clock(firstCreationTime),
          last: clock(lastCreationTime),
        })}{' '}
        {lastCompletionTime !== null &&
          lastCompletionTime > lastCreationTime &&
          t('Another instance passed this step at {time}.', { time: clock(lastCompletionTime) })}
      </span>
      <a class="go" href={causeAddress(group)}>
        {t('Repair…')}
      </a>
    </>
  );
}

/** The answer to "what needs a person?". */
function AnswerLine(props: SituationProps & { readonly paused: readonly Schedule[] }): JSX.Element {
  const { incidents, failedRuns, jobs, failing, firstTask: task, elements, paused } = props;
  const [oldest] = jobs.flatMap(({ oldestCreationTime }) => oldestCreationTime ?? []).sort();
  const open = incidents.reduce((sum, { incidentCount }) => sum + incidentCount, 0);
  const waiting = jobs.reduce((sum, { waiting: jobsWaiting }) => sum + jobsWaiting, 0);
  const retrying = failing.reduce((sum, group) => sum + (group.failing ?? 0), 0);
  const failed = failedRuns.reduce((sum, group) => sum + group.count, 0);
  const parts = [
    ...(failed > 0 ? [t('{n} runs failed', { n: failed })] : []),
    ...(open > 0 ? [t('{n} incidents', { n: open })] : []),
    ...(retrying > 0 ? [t('{n} jobs are failing repeatedly', { n: retrying })] : []),
    ...(waiting > 0 && oldest ? [t('{n} jobs are waiting for a worker, the oldest for {age}', { n: waiting, age: age(oldest) })] : []),
    ...(paused.length > 0 ? [t('{n} schedules are paused by a failure', { n: paused.length })] : []),
  ];
  if (parts.length > 0)
    return (
      <div class="lead">
        <h1>{parts.join(t(', '))}</h1>
        {incidents[0] !== undefined && <LargestCause group={incidents[0]} elements={elements} />}
      </div>
    );
  if (task === undefined)
    return <h1>{t(missingClusters.value.length === 0 ? 'Nothing needs attention.' : 'Nothing needs attention in the other clusters.')}</h1>;
  return (
    <div class="lead">
      <h1>{t('{instance} waits for you.', { instance: task.title })}</h1>
      <a class="go" href={link(`/instances/${task.processInstanceKey}`)}>
        {task.elementName}
      </a>
    </div>
  );
}

/** An element and its process. The process is left out if it has the same name, as with an enqueued job. */
function Where({ element, process }: { readonly element: string; readonly process: string }): JSX.Element {
  return (
    <>
      {element} {process !== element && <span class="dim">· {process}</span>}
    </>
  );
}

function keyOf({ type, tenantId, processDefinitionId }: JobGroup): string {
  return `${type} ${tenantId} ${processDefinitionId}`;
}

function FailingRow({ group, process }: { readonly group: JobGroup; readonly process: string }): JSX.Element {
  const { type, tenantId, failing = 0, failingError = '' } = group;
  const isOfRuns = group.processDefinitionId === jobProcessId(type);
  const to = isOfRuns ? runsAddress({ tenantId, type, state: 'RETRYING' }) : link('/jobs', { type });
  const text = t('{type} keeps failing: {error}', { type, error: headOf(failingError) });
  return (
    <Row to={to}>
      <td title={text}>
        <Mark state="incident" />
        <a href={to} tabIndex={-1}>
          {text}
        </a>
      </td>
      <td class="wide dim">{withTenants(process, tenantId)}</td>
      <td class="number">{count(failing)}</td>
      <td />
      <td class="wide warning">{t('they are tried again')}</td>
    </Row>
  );
}

/** What stands still, the largest group first. */
function Causes({ incidents, jobs, failing, processes, elements }: SituationProps): JSX.Element | null {
  const hasJobs = jobs.length > 0;
  const { value: capped = [] } = useAnswer(String(hasJobs), async () => (hasJobs ? await cappedTypes() : []), LIMITS_PAUSE_MS);
  if (incidents.length + jobs.length + failing.length === 0) return null;
  const processName = (id: string): string => processes.find(({ processDefinitionId }) => processDefinitionId === id)?.name ?? id;
  return (
    <table class="fixed">
      <thead>
        <tr>
          <th>{t('What happened')}</th>
          <th class="wide" style="width:20%">
            {t('Where')}
          </th>
          <th class="number" style="width:76px">
            {t(incidents.length > 0 ? 'Instances' : 'Jobs')}
          </th>
          <th class="time">{t('Since')}</th>
          <th class="wide" style="width:250px">
            {t('Now')}
          </th>
        </tr>
      </thead>
      <tbody>
        {incidents.slice(0, CAUSES_MAX).map((group) => (
          <Row key={causeAddress(group)} to={causeAddress(group)}>
            <td title={errorText(group)}>
              <Mark state="incident" />
              <a href={causeAddress(group)} tabIndex={-1}>
                {errorText(group)}
              </a>
            </td>
            <td class="wide">
              <Where
                element={nameOf(elements, group.processDefinitionKey, group.elementId)}
                process={withTenants(processName(group.processDefinitionId), group.tenantId)}
              />
            </td>
            <td class="number">{count(group.processInstanceCount)}</td>
            <td>{clock(group.firstCreationTime)}</td>
            <td class="wide">
              <WorksNow {...group} />
            </td>
          </Row>
        ))}
        {failing.slice(0, CAUSES_MAX).map((group) => (
          <FailingRow key={keyOf(group)} group={group} process={processName(group.processDefinitionId)} />
        ))}
        {jobs.map(({ type, processDefinitionId, tenantId, waiting, oldestCreationTime }) => (
          <Row key={`${type} ${tenantId} ${processDefinitionId}`} to={link('/jobs', { type })}>
            <td>
              <Mark state="waiting" />
              <a href={link('/jobs', { type })} tabIndex={-1}>
                {t(
                  capped.includes(type) ? 'Jobs of type {type} wait for their limit or a worker' : 'Jobs of type {type} wait for a worker',
                  { type },
                )}
              </a>
            </td>
            <td class="wide dim">{withTenants(processName(processDefinitionId), tenantId)}</td>
            <td class="number">{count(waiting)}</td>
            <td>{oldestCreationTime === null ? '' : clock(oldestCreationTime)}</td>
            <td class="wide warning">
              {oldestCreationTime === null ? '' : t('the oldest waits for {age}', { age: age(oldestCreationTime) })}
            </td>
          </Row>
        ))}
      </tbody>
    </table>
  );
}

interface ProcessesProps {
  readonly processes: readonly Process[];
  readonly chosen: Process;
  choose(processDefinitionKey: string): void;
}

function Processes({ processes, chosen, choose }: ProcessesProps): JSX.Element {
  return (
    <table class="fixed">
      <thead>
        <tr>
          <th>{t('Process')}</th>
          <th class="number" style="width:120px">
            {t('Active')}
          </th>
          <th class="number" style="width:84px">
            {t('Incidents')}
          </th>
        </tr>
      </thead>
      <tbody>
        {processes.map(({ processDefinitionId, processDefinitionKey, tenantId, name, running, incidents, suspended }) => (
          <tr
            key={processDefinitionKey}
            aria-current={processDefinitionKey === chosen.processDefinitionKey ? 'true' : undefined}
            onMouseEnter={() => choose(processDefinitionKey)}
            onFocusCapture={() => choose(processDefinitionKey)}
          >
            <td title={withTenants(name, tenantId)}>
              <a href={link(`/processes/${processDefinitionKey}`)}>{withTenants(name, tenantId)}</a>
            </td>
            <td class="number">
              <a href={link('/instances', { ...ofProcess(processDefinitionId, tenantId), state: 'running' })}>{count(running)}</a>
              <SuspendedCount n={suspended} of={ofProcess(processDefinitionId, tenantId)} />
            </td>
            <td class="number">
              {incidents === 0 ? (
                <span class="dim">0</span>
              ) : (
                <a class="bad" href={link('/instances', { ...ofProcess(processDefinitionId, tenantId), state: 'incident' })}>
                  {count(incidents)}
                </a>
              )}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function LiveDiagram({ process }: { readonly process: Process }): JSX.Element {
  const { processDefinitionKey, processDefinitionId, tenantId, name, version } = process;
  const { value } = useAnswer(processDefinitionKey, () => statistics('elements', { processDefinitionKey }));
  const figures = useMemo(
    () => figuresNow(value ?? [], { ...ofProcess(processDefinitionId, tenantId), version: String(version) }),
    [value, processDefinitionId, tenantId, version],
  );
  return (
    <section>
      <h2>
        {withTenants(name, tenantId)} <span class="dim">v{version}</span>{' '}
        <span class="legend">{t('blue: instances here now, red: incidents')}</span>
      </h2>
      <Diagram
        processDefinitionKey={processDefinitionKey}
        figures={figures}
        share={0.6}
        label={t('Diagram of {process}', { process: name })}
      />
    </section>
  );
}

export function Overview({ query }: { readonly query: Query }): JSX.Element {
  const [chosenKey, choose] = useState<string>();
  const { value, problem } = useAnswer('overview', situation);
  // A separate query, so that what needs a person is shown without waiting for this list.
  const latest = useAnswer('latest', latestInstances).value;
  const elements = useElements((value?.incidents ?? []).map(({ processDefinitionKey }) => processDefinitionKey));
  const chosen = useChosen(value?.processes ?? [], ({ processDefinitionKey }) => processDefinitionKey, chosenKey);
  const paused = usePausedSchedules((value?.failedRuns.length ?? 0) + (value?.incidents.length ?? 0));
  // The charts are mounted hidden, so that they load in parallel with the rest. Their `key` keeps them mounted when the rest appears.
  const charts = (
    <div key="charts" hidden={value === undefined}>
      <Charts query={query} />
    </div>
  );
  if (value === undefined)
    return (
      <>
        <Pending problem={problem} />
        {charts}
      </>
    );
  const { processes } = value;
  if (chosen === undefined) return <NothingDeployed />;
  return (
    <>
      <AnswerLine {...value} elements={elements} paused={paused} />
      <PausedSchedules paused={paused} />
      <ErrorTable errors={value.failedRuns} rowsMax={CAUSES_MAX} />
      <Causes {...value} elements={elements} />
      <SuspendedList />
      {charts}
      <InTime query={query} />
      <div class="split">
        <Processes processes={processes} chosen={chosen} choose={choose} />
        {chosen.processDefinitionId === jobProcessId(chosen.name) ? (
          <CountsOfType type={chosen.name} tenantId={chosen.tenantId} />
        ) : (
          <LiveDiagram process={chosen} />
        )}
      </div>
      <LatestActions />
      {latest !== undefined && latest.instances.length > 0 && (
        <section>
          <h2>
            {t('Latest instances')} {latest.hasMore ? <a href="/instances">{t('all')}</a> : null}
          </h2>
          <InstanceTable instances={latest.instances} />
        </section>
      )}
    </>
  );
}
