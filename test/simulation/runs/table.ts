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
  refuses: 'The call fails, because the id is taken',
  replaces: 'Cancels every open run of the id and starts a new one, atomically',
  follows: 'A new run starts when the open ones have ended',
  joins: 'A new run starts when all earlier runs of the sequence have ended',
  recalls: 'Returns the response of the first call with this request id, and changes nothing',
  updates: 'The run gets the new input, and is returned with `repeated`',
  reschedules:
    'The run gets the new input, options and time, and is returned with `repeated`. If a handler has begun the run, a new one starts after it instead',
  ignores: 'Changes no run and returns none',
  misses: 'The call fails, because there is no run that it could act on',
  declines: 'The call fails, because the state of the run does not allow it',
  deletes: 'Deletes the run with its children and former keys. Its id stays taken for as long as it would have',
  cancels: 'Cancels the run and its children, and frees its id',
  offers: 'Workers get the run now',
  resumes: 'The run gets all its attempts again, and keeps its finished steps and unread messages',
  repeats: 'The run starts from the beginning, with the same options and messages, and the same input unless the call has one',
  delivers: "Adds the message to the run's mailbox",
  forwards: 'The message goes to the earlier run that this one is waiting for',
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

/** `after` and `debounce` are those of a job of format 0. For all others, they are `after + latest` and `after + debounce`. */
export const ENQUEUES = table(['keep', 'fail', 'replace', 'after', 'debounce', 'after + debounce', 'after + latest', 'requestId'], {
  none: ['starts', 'starts', 'starts', 'starts', 'starts', 'starts', 'starts', 'recalls'],
  delayed: ['returns', 'refuses', 'replaces', 'follows', 'reschedules', 'reschedules', 'reschedules', 'recalls'],
  waiting: ['returns', 'refuses', 'replaces', 'follows', 'starts', 'reschedules', 'reschedules', 'recalls'],
  queued: ['returns', 'refuses', 'replaces', 'updates', 'starts', 'reschedules', 'reschedules', 'recalls'],
  running: ['returns', 'refuses', 'replaces', 'follows', 'starts', 'follows', 'follows', 'recalls'],
  sleeping: ['returns', 'refuses', 'replaces', 'follows', 'starts', 'follows', 'follows', 'recalls'],
  retrying: ['returns', 'refuses', 'replaces', 'follows', 'starts', 'follows', 'follows', 'recalls'],
  incident: ['returns', 'refuses', 'replaces', 'follows', 'starts', 'follows', 'follows', 'recalls'],
  failed: ['starts', 'starts', 'starts', 'starts', 'starts', 'starts', 'starts', 'recalls'],
  completed: ['returns', 'refuses', 'starts', 'starts', 'starts', 'starts', 'starts', 'recalls'],
  canceled: ['starts', 'starts', 'starts', 'starts', 'starts', 'starts', 'starts', 'recalls'],
});

/** The state is that of the run which has the id, or had it last. */
export const SEQUENCES = table(['sequence', 'sequence + keep', 'sequence + fail'], {
  none: ['joins', 'joins', 'joins'],
  delayed: ['joins', 'returns', 'refuses'],
  waiting: ['joins', 'returns', 'refuses'],
  queued: ['joins', 'returns', 'refuses'],
  running: ['joins', 'returns', 'refuses'],
  sleeping: ['joins', 'returns', 'refuses'],
  retrying: ['joins', 'returns', 'refuses'],
  incident: ['joins', 'returns', 'refuses'],
  failed: ['joins', 'joins', 'joins'],
  completed: ['joins', 'returns', 'refuses'],
  canceled: ['joins', 'joins', 'joins'],
});

export const RUN_CALLS = table(['get', 'cancel', 'retry', 'cancelAll', 'retryAll'], {
  none: ['ignores', 'ignores', 'misses', 'ignores', 'ignores'],
  delayed: ['returns', 'cancels', 'offers', 'cancels', 'offers'],
  waiting: ['returns', 'cancels', 'returns', 'cancels', 'ignores'],
  queued: ['returns', 'cancels', 'returns', 'cancels', 'ignores'],
  running: ['returns', 'cancels', 'returns', 'cancels', 'ignores'],
  sleeping: ['returns', 'cancels', 'returns', 'cancels', 'ignores'],
  retrying: ['returns', 'cancels', 'offers', 'cancels', 'offers'],
  incident: ['returns', 'cancels', 'resumes', 'cancels', 'resumes'],
  failed: ['returns', 'ignores', 'resumes', 'ignores', 'resumes'],
  completed: ['returns', 'ignores', 'declines', 'ignores', 'repeats'],
  canceled: ['returns', 'ignores', 'declines', 'ignores', 'repeats'],
});

/** With `alias`, the name is in `name_under_edition`. */
export const SENDS = table(['send', 'orEnqueue', 'send + alias', 'orEnqueue + alias'], {
  none: ['misses', 'starts', 'misses', 'starts'],
  delayed: ['delivers', 'delivers', 'delivers', 'delivers'],
  waiting: ['delivers', 'delivers', 'delivers', 'delivers'],
  queued: ['delivers', 'forwards', 'delivers', 'forwards'],
  running: ['delivers', 'delivers', 'delivers', 'delivers'],
  sleeping: ['delivers', 'delivers', 'delivers', 'delivers'],
  retrying: ['delivers', 'delivers', 'delivers', 'delivers'],
  incident: ['delivers', 'delivers', 'delivers', 'delivers'],
  failed: ['delivers', 'delivers', 'delivers', 'delivers'],
  completed: ['misses', 'starts', 'misses', 'starts'],
  canceled: ['misses', 'starts', 'misses', 'starts'],
});

/** `ifState` does not name the state of the run. */
export const REPAIRS = table(['retry + input', 'retry + ifState', 'delete', 'deleteAll'], {
  none: ['misses', 'misses', 'ignores', 'ignores'],
  delayed: ['offers', 'declines', 'declines', 'ignores'],
  waiting: ['declines', 'declines', 'declines', 'ignores'],
  queued: ['declines', 'declines', 'declines', 'ignores'],
  running: ['declines', 'declines', 'declines', 'ignores'],
  sleeping: ['declines', 'declines', 'declines', 'ignores'],
  retrying: ['offers', 'declines', 'declines', 'ignores'],
  incident: ['resumes', 'declines', 'declines', 'ignores'],
  failed: ['resumes', 'declines', 'deletes', 'deletes'],
  completed: ['repeats', 'declines', 'deletes', 'deletes'],
  canceled: ['repeats', 'declines', 'deletes', 'deletes'],
});

const TABLES = [ENQUEUES, SEQUENCES, RUN_CALLS, SENDS, REPAIRS] as const;

export type Option = (typeof ENQUEUES.calls | typeof SEQUENCES.calls)[number];
export type Call = (typeof TABLES)[number]['calls'][number];
export type BulkCall = Extract<Call, `${string}All`>;

export interface Cell {
  readonly call: Call;
  readonly state: State;
}

export const CALLS: readonly Call[] = TABLES.flatMap(({ calls }) => calls);
export const CELLS: readonly Cell[] = (Object.keys(STATES) as State[]).flatMap((state) => CALLS.map((call) => ({ call, state })));

export function isOption(call: Call): call is Option {
  return [...ENQUEUES.calls, ...SEQUENCES.calls].some((option) => option === call);
}

export function isBulk(call: Call): call is BulkCall {
  return call === 'cancelAll' || call === 'retryAll' || call === 'deleteAll';
}

export function isSend(call: Call): call is (typeof SENDS.calls)[number] {
  return SENDS.calls.some((send) => send === call);
}

export function isOrEnqueue(call: Call): boolean {
  return call === 'orEnqueue' || call === 'orEnqueue + alias';
}

export function isRetry(call: Call): boolean {
  return call === 'retry' || call === 'retry + input' || call === 'retry + ifState';
}

/** The calls for the runs of a sequence, or for those of an id that is in none. */
export function callsFor(isSequence: boolean): readonly Call[] {
  const onlyOthers: readonly Call[] = isSequence ? [...ENQUEUES.calls, ...CALLS.filter(isOrEnqueue)] : SEQUENCES.calls;
  return CALLS.filter((call) => call === 'requestId' || !onlyOthers.includes(call));
}

/** Whether all runs stay as they are. */
export function isIdle(effect: Effect): boolean {
  return ['returns', 'recalls', 'refuses', 'ignores', 'misses', 'declines'].includes(effect);
}

export function isDebounce(call: Call): boolean {
  return call === 'debounce' || call === 'after + debounce';
}

export function effectOf({ call, state }: Cell): Effect {
  return TABLES.flatMap(({ rows }) => rows[state])[CALLS.indexOf(call)] as Effect;
}

export function nameOf({ call, state }: Cell): string {
  return `${call} on ${state}`;
}
