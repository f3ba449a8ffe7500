/** The state of an instance: a mark, a word and a colour, so that none of them is needed alone. */
import type { JSX } from 'preact';
import type { Item } from '../api.ts';
import { t } from '../words.ts';

export const STATES = ['running', 'retrying', 'incident', 'suspended', 'completed', 'cancelled', 'moved'] as const;
export type State = (typeof STATES)[number];

const MARKS: Readonly<Record<State, JSX.Element>> = {
  running: <circle cx="6" cy="6" r="4.5" fill="currentColor" />,
  retrying: <path d="M10.2 6A4.2 4.2 0 1 1 8.6 2.7M8.8.6v2.5H6.3" fill="none" stroke="currentColor" stroke-width="1.6" />,
  incident: <path d="M6 .8 11.6 11H.4z" fill="currentColor" />,
  suspended: <path d="M3.5 1.5v9M8.5 1.5v9" stroke="currentColor" stroke-width="2.4" />,
  completed: <path d="M1.5 6.5 4.7 9.7 10.7 2.6" fill="none" stroke="currentColor" stroke-width="1.7" />,
  moved: <path d="M1 6h9.5M6.5 2l4 4-4 4" fill="none" stroke="currentColor" stroke-width="1.7" />,
  cancelled: <path d="M2 2l8 8M10 2l-8 8" stroke="currentColor" stroke-width="1.7" />,
};

export function Mark({ state }: { readonly state: State }): JSX.Element {
  return (
    <svg class="mark" viewBox="0 0 12 12" aria-hidden="true">
      {MARKS[state]}
    </svg>
  );
}

export function StateWord({ state }: { readonly state: State }): JSX.Element {
  return (
    <span class={`state ${state}`}>
      <Mark state={state} />
      {t(state)}
    </span>
  );
}

/** What the state follows from. */
interface Stateful extends Pick<Item<'processInstances'>, 'state' | 'hasIncident' | 'movedToKey'> {
  readonly isRetrying?: boolean;
}

export function stateOf({ state, hasIncident, movedToKey, isRetrying = false }: Stateful): State {
  if (movedToKey) return 'moved';
  if (state === 'COMPLETED') return 'completed';
  if (state === 'TERMINATED') return 'cancelled';
  if (state === 'SUSPENDED') return 'suspended';
  if (hasIncident) return 'incident';
  return isRetrying ? 'retrying' : 'running';
}
