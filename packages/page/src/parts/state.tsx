/** The state of an instance: a mark, a word and a colour, so that none of them is needed alone. */
import type { JSX } from 'preact';
import type { Item } from '../api.ts';
import { t } from '../words.ts';
import './state.css';

/** What instances can be filtered by. `running` selects all that are active without an incident. */
export const STATES = ['running', 'retrying', 'incident', 'suspended', 'completed', 'cancelled', 'moved'] as const;
export type State = (typeof STATES)[number];

export type ShownState = State | 'active' | 'delayed' | 'waiting' | 'sleeping' | 'backing off' | 'failed' | 'timed out';

const RING = <circle cx="6" cy="6" r="4.2" fill="none" stroke="currentColor" stroke-width="1.6" />;
const CLOCK = <path d="M6 3v3h2.5M6 1a5 5 0 1 0 .01 0" fill="none" stroke="currentColor" stroke-width="1.4" />;

const MARKS: Readonly<Record<ShownState, JSX.Element>> = {
  active: RING,
  waiting: RING,
  sleeping: <path d="M5 1a5 5 0 1 0 6 6.2A4.2 4.2 0 0 1 5 1z" fill="currentColor" />,
  'backing off': <path d="M2 1h8L6 6l4 5H2l4-5z" fill="currentColor" />,
  failed: <path d="M2 2l8 8M10 2l-8 8" stroke="currentColor" stroke-width="2.4" />,
  delayed: CLOCK,
  'timed out': CLOCK,
  running: <circle cx="6" cy="6" r="4.5" fill="currentColor" />,
  retrying: <path d="M10.2 6A4.2 4.2 0 1 1 8.6 2.7M8.8.6v2.5H6.3" fill="none" stroke="currentColor" stroke-width="1.6" />,
  incident: <path d="M6 .8 11.6 11H.4z" fill="currentColor" />,
  suspended: <path d="M3.5 1.5v9M8.5 1.5v9" stroke="currentColor" stroke-width="2.4" />,
  completed: <path d="M1.5 6.5 4.7 9.7 10.7 2.6" fill="none" stroke="currentColor" stroke-width="1.7" />,
  moved: <path d="M1 6h9.5M6.5 2l4 4-4 4" fill="none" stroke="currentColor" stroke-width="1.7" />,
  cancelled: <path d="M2 2l8 8M10 2l-8 8" stroke="currentColor" stroke-width="1.7" />,
};

export function Mark({ state }: { readonly state: ShownState }): JSX.Element {
  return (
    <svg class="mark" data-state={state} viewBox="0 0 12 12" aria-hidden="true">
      {MARKS[state]}
    </svg>
  );
}

export function StateWord({ state }: { readonly state: ShownState }): JSX.Element {
  return (
    <span class={`state ${state.replace(' ', '-')}`} data-state={state}>
      <Mark state={state} />
      {t(state)}
    </span>
  );
}

export function stateOfJob({ state, phase, deadline, endTime, hasFailedWithRetriesLeft }: Item<'jobs'>): ShownState {
  if (endTime !== null) return state === 'COMPLETED' ? 'completed' : state === 'CANCELED' ? 'cancelled' : 'failed';
  if (deadline !== null) return 'running';
  if (phase === 'SLEEPING') return 'sleeping';
  if (phase === 'BACKING_OFF') return 'backing off';
  if (phase === 'STOPPED') return 'incident';
  return hasFailedWithRetriesLeft ? 'retrying' : 'waiting';
}

/** The one state to show for several activities in these states: the most active one. Undefined if none of them is active. */
export function busiest(states: readonly ShownState[]): ShownState | undefined {
  return (['running', 'backing off', 'retrying', 'waiting', 'sleeping'] as const).find((state) => states.includes(state));
}

/** Element types around other elements: an instance is not at them, but at what is inside. */
export const AROUND_OTHERS: ReadonlySet<string> = new Set([
  'PROCESS',
  'SUB_PROCESS',
  'EVENT_SUB_PROCESS',
  'AD_HOC_SUB_PROCESS',
  'AD_HOC_SUB_PROCESS_INNER_INSTANCE',
  'MULTI_INSTANCE_BODY',
]);

/** What is known of the inside of an instance. */
export interface Inside {
  readonly elements: readonly Item<'elementInstances'>[];
  readonly jobs: readonly Item<'jobs'>[];
  readonly timers: readonly Item<'timers'>[];
}

export function stateOf({ state, hasIncident, movedToKey }: Item<'processInstances'>, { elements, jobs, timers }: Inside): ShownState {
  if (movedToKey) return 'moved';
  if (state === 'COMPLETED') return 'completed';
  if (state === 'TERMINATED') return 'cancelled';
  if (state === 'SUSPENDED') return 'suspended';
  if (hasIncident) return 'incident';
  const open = jobs.filter(({ endTime }) => endTime === null);
  const withJob = new Set(open.map(({ elementInstanceKey }) => elementInstanceKey));
  const timed = new Set(timers.map(({ elementInstanceKey }) => elementInstanceKey));
  const others = elements
    .filter((one) => one.state === 'ACTIVE' && !AROUND_OTHERS.has(one.type) && !withJob.has(one.elementInstanceKey))
    .map(({ type, elementInstanceKey }) => (type === 'INTERMEDIATE_CATCH_EVENT' && timed.has(elementInstanceKey) ? 'sleeping' : 'waiting'));
  return busiest([...open.map(stateOfJob), ...others]) ?? 'active';
}
