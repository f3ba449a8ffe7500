/** The table of the latest actions from the audit trail: who gave which command, and whether the broker refused it. */
import type { JSX } from 'preact';
import { link } from '../address.ts';
import { type Filter, type Item, search } from '../api.ts';
import { titleOf } from '../instances.ts';
import { useAnswer } from '../use-answer.ts';
import { clock, t } from '../words.ts';

type Action = Item<'actions'>;

/** Actions that are looked through. Those that follow each other and are alike share a line. */
const READ_MAX = 1_000;
/** Lines that are shown. */
const SHOWN_MAX = 8;
/** Alike actions of one person are one line if there is no longer pause between them, ms. */
const PAUSE_MAX_MS = 60_000;

const WORDS = {
  'INCIDENT RESOLVE': 'retried',
  'RUN RETRY': 'retried',
  'RUN LINK': 'retried',
  'RUN CANCEL': 'cancelled',
  'RUN FREE': 'freed an id',
  'RUN SEND': 'published a message',
  'RUN DELETE': 'deleted history',
  'PROCESS_INSTANCE CANCEL': 'cancelled',
  'INSTANCE_SUSPENSION SUSPEND': 'suspended',
  'INSTANCE_SUSPENSION RESUME': 'resumed',
  'SUSPENSION SUSPEND': 'suspended a process or job type',
  'SUSPENSION RESUME': 'resumed a process or job type',
  'PROCESS_INSTANCE_MODIFICATION MODIFY': 'moved',
  'INSTANCE_MOVE MOVE': 'asked for a move',
  'PROCESS_INSTANCE_MIGRATION MIGRATE': 'migrated',
  'PROCESS_INSTANCE_CREATION CREATE': 'started',
  'VARIABLE_DOCUMENT UPDATE': 'changed variables',
  'MESSAGE PUBLISH': 'published a message',
  'USER_TASK ASSIGN': 'assigned a task',
  'USER_TASK COMPLETE': 'completed a task',
  'DEPLOYMENT CREATE': 'deployed files',
  'BATCH_OPERATION CREATE': 'ran a batch operation',
  'BATCH_OPERATION CHANGE_STATE': 'paused or stopped',
  'PROCESS_INSTANCE_CREATION CREATE_WITH_AWAITING_RESULT': 'started',
  'PROCESS_INSTANCE_CREATION ENQUEUE': 'enqueued',
  'MESSAGE_CORRELATION CORRELATE': 'published a message',
  'SIGNAL BROADCAST': 'broadcast a signal',
  'USER_TASK CLAIM': 'claimed a task',
  'USER_TASK UPDATE': 'changed a task',
  'RESOURCE_DELETION DELETE': 'deleted a resource',
  'DECISION_EVALUATION EVALUATE': 'evaluated a decision',
  'CONDITIONAL_EVALUATION EVALUATE': 'evaluated conditions',
  'AD_HOC_SUB_PROCESS_INSTRUCTION ACTIVATE': 'activated elements',
  'INSTANCE_MOVE CANCEL': 'cancelled a move',
  'HISTORY_DELETION DELETE': 'deleted history',
  'HISTORY_DELETION ERASE': 'erased data',
  'JOB_LIMIT SET': 'set a limit',
  'JOB_LIMIT REMOVE': 'removed a limit',
  'SCHEDULE SET': 'set a schedule',
  'SCHEDULE PAUSE': 'paused a schedule',
  'SCHEDULE RESUME': 'resumed a schedule',
  'SCHEDULE RUN': 'ran a schedule',
  'SCHEDULE BACKFILL': 'backfilled a schedule',
  'SCHEDULE REMOVE': 'removed a schedule',
  'CLOCK PIN': 'set the clock',
  'CLOCK ADVANCE': 'set the clock',
  'CLOCK RESET': 'set the clock',
} as const;

function wordOf({ valueType, intent }: Action): string {
  const name = `${valueType} ${intent}`;
  return name in WORDS ? t(WORDS[name as keyof typeof WORDS]) : name;
}

/** Internal commands that the gateway sends while it retries or deletes a run (an enqueued job). They are not shown. */
const STEPS: ReadonlySet<string> = new Set(['RUN SEAL', 'RUN UNSEAL', 'RUN SUPERSEDE', 'RUN REFER']);

/**
 * Removes internal commands. The retry of an ended run begins with a RETRY that is refused because the run is not open, and ends with a
 * LINK to the new run. That refusal is hidden if the LINK follows.
 */
function withoutSteps(actions: readonly Action[]): readonly Action[] {
  const links = actions.filter(({ valueType, intent, refusal }) => valueType === 'RUN' && intent === 'LINK' && refusal === null);
  const isLinked = ({ actor, time, processInstanceKey: key }: Action): boolean =>
    links.some((link) => {
      const laterMs = Date.parse(link.time) - Date.parse(time);
      return link.actor === actor && link.processInstanceKey === (key ?? link.processInstanceKey) && laterMs >= 0 && laterMs < PAUSE_MAX_MS;
    });
  return actions.filter((action) => {
    const name = `${action.valueType} ${action.intent}`;
    return !STEPS.has(name) && !(name === 'RUN RETRY' && action.refusal !== null && isLinked(action));
  });
}

/** Groups alike actions. The latest comes first. */
function groupsOf(actions: readonly Action[]): readonly (readonly Action[])[] {
  const groups: Action[][] = [];
  for (const action of actions) {
    const group = groups.at(-1);
    const last = group?.at(-1);
    const isAlike =
      last !== undefined &&
      last.actor === action.actor &&
      last.valueType === action.valueType &&
      last.intent === action.intent &&
      Date.parse(last.time) - Date.parse(action.time) < PAUSE_MAX_MS;
    if (isAlike) group?.push(action);
    else groups.push([action]);
  }
  return groups;
}

function Result({ group }: { readonly group: readonly Action[] }): JSX.Element {
  const refused = group.filter(({ refusal }) => refusal !== null);
  if (refused.length === 0) return <td class="dim">{t('accepted')}</td>;
  return (
    <td class="bad" title={refused[0]?.refusal ?? ''}>
      {group.length === 1 ? refused[0]?.refusal : t('{n} refused', { n: refused.length })}
    </td>
  );
}

function Line({ group }: { readonly group: readonly Action[] }): JSX.Element | null {
  const [latest] = group;
  if (latest === undefined) return null;
  const { time, actor } = latest;
  const named = group.filter((action) => action.processInstanceKey !== null);
  const { processInstanceKey, businessId } = named[0] ?? latest;
  const instances = new Set(named.map((action) => action.processInstanceKey)).size;
  return (
    <tr>
      <td>{clock(time)}</td>
      <td title={actor}>{actor}</td>
      <td title={wordOf(latest)}>{wordOf(latest)}</td>
      <td>
        {instances > 1 && t('{n} instances', { n: instances })}
        {instances === 1 && processInstanceKey !== null && (
          <a href={link(`/instances/${processInstanceKey}`)}>{titleOf({ businessId, processInstanceKey })}</a>
        )}
      </td>
      <Result group={group} />
    </tr>
  );
}

/** Shows nothing when nobody has done anything. */
export function LatestActions({
  filter = {},
  subject = 'Instance',
}: {
  readonly filter?: Filter<'actions'>;
  readonly subject?: 'Instance' | 'Run';
}): JSX.Element | null {
  const { value } = useAnswer(JSON.stringify(filter), () =>
    search('actions', {
      // Commands on jobs are left out: giving a job new retries is only a part of resolving its incident, which is listed.
      filter: { valueType: { $neq: 'JOB' }, ...filter },
      sort: [{ field: 'time', order: 'DESC' }],
      page: { limit: READ_MAX },
    }),
  );
  const actions = withoutSteps(value?.items ?? []);
  if (actions.length === 0) return null;
  return (
    <section>
      <h2>{t('Latest actions')}</h2>
      <table class="fixed">
        <thead>
          <tr>
            <th class="time">{t('Time')}</th>
            <th style="width:120px">{t('Who')}</th>
            <th style="width:min(240px,24vw)">{t('What')}</th>
            <th>{t(subject)}</th>
            <th>{t('Result')}</th>
          </tr>
        </thead>
        <tbody>
          {groupsOf(actions)
            .slice(0, SHOWN_MAX)
            .map((group) => (
              <Line key={group[0]?.actionKey} group={group} />
            ))}
        </tbody>
      </table>
    </section>
  );
}
