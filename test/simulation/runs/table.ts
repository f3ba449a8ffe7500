/** What each enqueue option and each call does with a run in each state. It drives the model, and the page on jobs shows it. */

/** The states of the contract, of which `waiting` and `failed` are split in two. */
export const STATES = {
  none: 'No run',
  delayed: '`delayed`',
  waiting: '`waiting` for a worker',
  queued: '`waiting` for the run before it',
  running: '`running`',
  sleeping: '`sleeping`',
  retrying: '`retrying`',
  incident: '`failed`, with an incident',
  failed: '`failed`, ended',
  completed: '`completed`',
  canceled: '`canceled`',
} as const;

export const EFFECTS = {
  starts: 'A new run starts. It does not wait for any other',
  returns: 'Returns the run, unchanged. `enqueue` sets `repeated`',
  refuses: 'Fails with ALREADY_EXISTS',
  replaces: 'Cancels every open run of the id and starts a new one, atomically',
  follows: 'A new run starts when the open ones have ended',
  updates: 'The run gets the new input, and is returned with `repeated`',
  reschedules: 'Like updates, with the new options and time. If a handler has begun the run, a new one follows it instead',
  ignores: 'Changes no run and returns none',
  misses: 'Fails with NOT_FOUND',
  cancels: 'Cancels the run and its children, and frees its id',
  offers: 'Workers get the run now',
  resumes: 'The run gets all its attempts again, and keeps its finished steps and unread messages',
  repeats: 'The run starts from the beginning, with the same input and options',
  delivers: "Adds the message to the run's mailbox",
  forwards: 'The run before it gets the message',
} as const;

export type State = keyof typeof STATES;
export type Effect = keyof typeof EFFECTS;

/** The headings of the columns, and for each state one effect in each column. */
interface Table<Calls extends readonly string[]> {
  readonly calls: Calls;
  readonly rows: Readonly<Record<State, { readonly [Column in keyof Calls]: Effect }>>;
}

function table<const Calls extends readonly string[]>(calls: Calls, rows: Table<Calls>['rows']): Table<Calls> {
  return { calls, rows };
}

export const ENQUEUES = table(['keep', 'fail', 'replace', 'after', 'debounce', 'after + debounce'], {
  none: ['starts', 'starts', 'starts', 'starts', 'starts', 'starts'],
  delayed: ['returns', 'refuses', 'replaces', 'follows', 'reschedules', 'reschedules'],
  waiting: ['returns', 'refuses', 'replaces', 'follows', 'starts', 'reschedules'],
  queued: ['returns', 'refuses', 'replaces', 'updates', 'starts', 'reschedules'],
  running: ['returns', 'refuses', 'replaces', 'follows', 'starts', 'follows'],
  sleeping: ['returns', 'refuses', 'replaces', 'follows', 'starts', 'follows'],
  retrying: ['returns', 'refuses', 'replaces', 'follows', 'starts', 'follows'],
  incident: ['returns', 'refuses', 'replaces', 'follows', 'starts', 'follows'],
  failed: ['starts', 'starts', 'starts', 'starts', 'starts', 'starts'],
  completed: ['returns', 'refuses', 'starts', 'starts', 'starts', 'starts'],
  canceled: ['starts', 'starts', 'starts', 'starts', 'starts', 'starts'],
});

export const RUN_CALLS = table(['get', 'cancel', 'retry', 'send', 'orEnqueue', 'cancelAll', 'retryAll'], {
  none: ['ignores', 'ignores', 'misses', 'misses', 'starts', 'ignores', 'ignores'],
  delayed: ['returns', 'cancels', 'offers', 'delivers', 'delivers', 'cancels', 'offers'],
  waiting: ['returns', 'cancels', 'returns', 'delivers', 'delivers', 'cancels', 'ignores'],
  queued: ['returns', 'cancels', 'returns', 'delivers', 'forwards', 'cancels', 'ignores'],
  running: ['returns', 'cancels', 'returns', 'delivers', 'delivers', 'cancels', 'ignores'],
  sleeping: ['returns', 'cancels', 'returns', 'delivers', 'delivers', 'cancels', 'ignores'],
  retrying: ['returns', 'cancels', 'offers', 'delivers', 'delivers', 'cancels', 'offers'],
  incident: ['returns', 'cancels', 'resumes', 'delivers', 'delivers', 'cancels', 'resumes'],
  failed: ['returns', 'ignores', 'resumes', 'misses', 'starts', 'ignores', 'resumes'],
  completed: ['returns', 'ignores', 'repeats', 'misses', 'starts', 'ignores', 'repeats'],
  canceled: ['returns', 'ignores', 'repeats', 'misses', 'starts', 'ignores', 'repeats'],
});

export type Option = (typeof ENQUEUES.calls)[number];
export type Call = Option | (typeof RUN_CALLS.calls)[number];

export interface Cell {
  readonly call: Call;
  readonly state: State;
}

export const CALLS: readonly Call[] = [...ENQUEUES.calls, ...RUN_CALLS.calls];
export const CELLS: readonly Cell[] = (Object.keys(STATES) as State[]).flatMap((state) => CALLS.map((call) => ({ call, state })));

export function isOption(call: Call): call is Option {
  return ENQUEUES.calls.some((option) => option === call);
}

export function isDebounce(call: Call): boolean {
  return call === 'debounce' || call === 'after + debounce';
}

export function effectOf({ call, state }: Cell): Effect {
  return [...ENQUEUES.rows[state], ...RUN_CALLS.rows[state]][CALLS.indexOf(call)] as Effect;
}

export function nameOf({ call, state }: Cell): string {
  return `${call} on ${state}`;
}
