/** One instance: why it waits, its timeline, its diagram, and its data. An enqueued job (a run) is shown by `OneRun` instead. */
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { isJobDefinition } from '../../../../broker/src/core/protocol/job-definition.ts';
import { link } from '../address.ts';
import { titleOf } from '../instances.ts';
import { SameCommand } from '../parts/command.tsx';
import { Diagram, type ElementFigures } from '../parts/diagram.tsx';
import { LatestActions } from '../parts/latest-actions.tsx';
import { MoveLinks, Successor } from '../parts/move-links.tsx';
import { Pending } from '../parts/pending.tsx';
import { StateWord, stateOf } from '../parts/state.tsx';
import { TraceLink } from '../parts/trace-link.tsx';
import { may } from '../permissions.ts';
import { OneRun } from '../runs/one-run.tsx';
import { withTenants } from '../tenants.ts';
import { terminalCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { clock, duration, t } from '../words.ts';
import { AgentConversations } from './agent-conversations.tsx';
import { Decisions } from './decisions.tsx';
import { Actions } from './instance-actions.tsx';
import { type Details, detailsOf, READ_LIMITS } from './instance-data.ts';
import { Jobs, Variables } from './instance-details.tsx';
import { JobCards } from './instance-job.tsx';
import { Called, Records } from './instance-records.tsx';
import { Timeline } from './instance-timeline.tsx';
import { WhyItWaits } from './why-it-waits.tsx';

/** Types of element instances that have no shape of their own in the diagram. */
const NO_SHAPE: ReadonlySet<string> = new Set(['PROCESS', 'MULTI_INSTANCE_BODY', 'AD_HOC_SUB_PROCESS_INNER_INSTANCE']);

/** Counts the active elements, and the incidents, by element. */
function figuresOf({ elements, incidents, counts }: Details): ReadonlyMap<string, ElementFigures> {
  if (counts !== undefined)
    return new Map(
      counts
        .filter(({ active }) => active > 0)
        .map((one) => [one.elementId, { here: one.active - one.incidents, incidents: one.incidents }]),
    );
  const figures = new Map<string, { here: number; incidents: number }>();
  const stopped = new Set(incidents.map(({ elementInstanceKey }) => elementInstanceKey));
  for (const { elementId, elementInstanceKey, state, type } of elements) {
    const hasIncident = stopped.has(elementInstanceKey);
    if (state !== 'ACTIVE' || (NO_SHAPE.has(type) && !hasIncident)) continue;
    const figure = figures.get(elementId) ?? { here: 0, incidents: 0 };
    figure[hasIncident ? 'incidents' : 'here']++;
    figures.set(elementId, figure);
  }
  return figures;
}

function Heading({ details, isJob }: { readonly details: Details; readonly isJob: boolean }): JSX.Element {
  const { instance, callers } = details;
  const { processDefinitionKey, processDefinitionId, processDefinitionVersion, startDate, endDate } = instance;
  const name = instance.processDefinitionName ?? processDefinitionId;
  return (
    <div>
      <div class="lead">
        <h1>{titleOf(instance)}</h1>
        <StateWord state={stateOf(instance, details)} />
        <TraceLink variables={details.variables} />
        {(instance.state === 'ACTIVE' || instance.state === 'SUSPENDED') && <Actions details={details} isJob={isJob} />}
      </div>
      <dl class="instance-facts">
        <div>
          <dt>{t(isJob ? 'Job type' : 'Process')}</dt>
          <dd>
            <a href={isJob ? link('/jobs', { type: name }) : link(`/processes/${processDefinitionKey}`)}>
              {withTenants(isJob ? name : `${name} v${processDefinitionVersion}`, instance.tenantId)}
            </a>
          </dd>
        </div>
        <div>
          <dt>{t('Started')}</dt>
          <dd>{clock(startDate)}</dd>
        </div>
        {endDate !== null && (
          <div>
            <dt>{t('Ended')}</dt>
            <dd>
              {clock(endDate)} ({duration(Date.parse(endDate) - Date.parse(startDate))})
            </dd>
          </div>
        )}
        {callers.length > 0 && (
          <div>
            <dt>{t('Called by')}</dt>
            <dd>
              {callers.map((caller, index) => (
                <span key={caller.processInstanceKey}>
                  {index > 0 && ' › '}
                  <a href={link(`/instances/${caller.processInstanceKey}`)}>{caller.processDefinitionName ?? caller.processDefinitionId}</a>
                </span>
              ))}
            </dd>
          </div>
        )}
        {instance.businessId !== null && (
          <div>
            <dt>{t('Key')}</dt>
            <dd>
              <code>{instance.processInstanceKey}</code>
            </dd>
          </div>
        )}
      </dl>
    </div>
  );
}

const TABS = { variables: 'Variables', jobs: 'Jobs', called: 'Called', records: 'Records' } as const;
const VIEWS = { variables: Variables, jobs: Jobs, called: Called, records: Records } as const;

function DataTabs({ details, isJob }: { readonly details: Details; readonly isJob: boolean }): JSX.Element {
  const names = isJob ? (['called', 'records'] as const) : (['variables', 'jobs', 'called', 'records'] as const);
  const [tab, setTab] = useState<keyof typeof TABS>(names[0]);
  const View = VIEWS[tab];
  return (
    <section class="card">
      <div class="tabs" role="group" aria-label={t('Data')}>
        {names
          .filter((name) => name !== 'records' || may('administer'))
          .map((name) => (
            <button key={name} type="button" aria-pressed={tab === name} onClick={() => setTab(name)}>
              {t(TABS[name])} {name !== 'records' && <span class="dim">{details[name].length}</span>}
            </button>
          ))}
      </div>
      <View details={details} />
    </section>
  );
}

export function Instance({
  processInstanceKey,
  isRun = false,
}: {
  readonly processInstanceKey: string;
  readonly isRun?: boolean;
}): JSX.Element {
  const [limit, setLimit] = useState<number>(READ_LIMITS[0]);
  const { value, problem } = useAnswer(`${processInstanceKey} ${limit}`, async () => ({
    details: await detailsOf(processInstanceKey, limit),
  }));
  const details = value?.details;
  const figures = useMemo(() => (details === undefined ? new Map<string, ElementFigures>() : figuresOf(details)), [details]);
  const path = useMemo(
    () =>
      new Set([
        ...(details?.elements ?? []).map(({ elementId }) => elementId),
        ...(details?.flows ?? []).map(({ sequenceFlowId, elementId }) => elementId || sequenceFlowId),
      ]),
    [details],
  );
  if (value === undefined) return <Pending problem={problem} />;
  if (details === undefined)
    return (
      <>
        <h1>{t(isRun ? 'There is no run {key}.' : 'There is no instance {key}.', { key: processInstanceKey })}</h1>
        <p>{t('It may have been deleted: what has ended is kept for a limited time.')}</p>
        <Successor movedFromKey={processInstanceKey} />
      </>
    );
  const { instance } = details;
  const isJob = isJobDefinition({ versionTag: instance.processDefinitionVersionTag });
  const more = READ_LIMITS.find((one) => one > limit);
  const readMore = more === undefined ? undefined : () => setLimit(more);
  if (details.run !== undefined) return <OneRun run={details.run} details={details} onReadMore={readMore} />;
  // An incident without a job is caused by variables, and a decision may have set those. So the decisions are then shown beside it.
  const mayBeDecision = details.incidents.some(({ jobKey }) => jobKey === null);
  return (
    <>
      <Heading details={details} isJob={isJob} />
      <MoveLinks instance={instance} />
      <div class="beside">
        <WhyItWaits details={details} />
        {mayBeDecision && <Decisions processInstanceKey={processInstanceKey} opensLatest />}
      </div>
      <Timeline details={details} isJob={isJob} onReadMore={readMore} />
      {isJob ? (
        <JobCards details={details} />
      ) : (
        <Diagram
          processDefinitionKey={instance.processDefinitionKey}
          figures={figures}
          path={path}
          share={0.7}
          label={t('Diagram of {process}', { process: instance.processDefinitionName ?? instance.processDefinitionId })}
        />
      )}
      {!mayBeDecision && <Decisions processInstanceKey={processInstanceKey} />}
      <AgentConversations details={details} />
      <DataTabs details={details} isJob={isJob} />
      <LatestActions filter={{ processInstanceKey }} />
      <SameCommand text={terminalCommand(['show', instance.movedToKey ? processInstanceKey : titleOf(instance)])} />
    </>
  );
}
