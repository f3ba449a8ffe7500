/** The runs of one id or one sequence, and their children, as the table says they must be. It makes no call. */
import {
  type BulkCall,
  type Call,
  type Cell,
  type Effect,
  effectOf,
  isDebounce,
  isIdle,
  isOption,
  isOrEnqueue,
  isRetry,
  isSend,
  type State,
} from './table.ts';

export interface ModelRun {
  /** Any key that it has or had. 0 until an answer names it. */
  key: bigint;
  /** Its input. No other run has it. */
  label: number;
  state: Exclude<State, 'none'>;
  /** Whether it ends after its last attempt. Otherwise it gets an incident. */
  endsAsFailed: boolean;
  /** The labels of its unread messages, the oldest first. */
  mail: readonly number[];
  /** The labels of the messages that its handler has taken. */
  received: readonly number[];
  hasFailedAttempt: boolean;
  /** A worker has had it, or the run that it continues. */
  wasTaken: boolean;
  /** Its time has not come, which shows when it gets its turn. */
  isDelayed: boolean;
  /** It frees its id when it completes, unless it `hasKeptId`. */
  isDebounced: boolean;
  /** A debounce has taken its id from a completed run. */
  hasKeptId: boolean;
  /** It has been the holder of its id. */
  tookId: boolean;
  /** It had ended when the next run of its id was deleted, so the id no longer names it. */
  hasLostId: boolean;
  /** It has ended, and a later run goes on in its place. */
  isRetried: boolean;
  /** The run in whose place it goes on. */
  former: ModelRun | undefined;
  /** A later run of its id that had completed or failed was deleted, so a bulk retry skips it. */
  isOutdated: boolean;
  /** Only in a sequence can a run have none. */
  hasId: boolean;
}

/** What a call brings: the input and the options of a run, or a message. */
export type Draft = Pick<ModelRun, 'label' | 'endsAsFailed' | 'isDelayed'>;

export interface Expected {
  readonly cell: Cell;
  /** It differs from that of the cell where another run is in the way. */
  readonly effect: Effect;
  /** The run that the answer names. */
  readonly run: ModelRun | undefined;
}

export interface BulkFilter {
  /** As the contract names it. Undefined: any. */
  readonly state: State | undefined;
  /** Whether it names the job type of the children. */
  readonly namesChildren: boolean;
}

export type Outcome = 'complete' | 'backOff' | 'giveUp' | 'call';

const ENDED: readonly State[] = ['failed', 'completed', 'canceled'];

export const isOpen = ({ state }: ModelRun): boolean => !ENDED.includes(state);

const firstState = ({ isDelayed }: Draft): 'delayed' | 'waiting' => (isDelayed ? 'delayed' : 'waiting');

/** The state as the contract names it. */
export function shownState(state: State): State {
  if (state === 'queued') return 'waiting';
  return state === 'incident' ? 'failed' : state;
}

export class IdModel {
  /** A run that sleeps waits for its last one. */
  children: { readonly caller: ModelRun; state: 'waiting' | 'completed' | 'canceled' }[] = [];
  readonly isSequence: boolean;
  readonly #all: ModelRun[] = [];
  /** The run that has taken the id last, unless it has freed it. `debounce` alone takes it only from another debounced run. */
  #holder: ModelRun | undefined;

  constructor(isSequence: boolean) {
    this.isSequence = isSequence;
  }

  /** The oldest first. */
  get runs(): readonly ModelRun[] {
    return this.#all.filter(({ isRetried }) => !isRetried);
  }

  get open(): readonly ModelRun[] {
    return this.#all.filter(isOpen);
  }

  /** Applies a call for one run: `byKey`, or else the run that the id stands for. */
  call(call: Call, draft: Draft, byKey?: ModelRun): Expected {
    const subject = byKey ?? this.subjectOf(call);
    const cell = { call, state: subject?.state ?? 'none' } as const;
    if (call === 'cancel' && byKey === undefined && !this.isSequence) {
      for (const run of this.open.filter((other) => other !== subject)) this.#apply({ call, state: run.state }, draft, run);
      this.#holder = undefined;
    }
    const expected = this.#apply(cell, draft, subject);
    this.#passTurn();
    return expected;
  }

  /** Applies a bulk call. Returns the cells that it meets, and how many runs it changes. */
  bulk(call: BulkCall, { state, namesChildren }: BulkFilter, draft: Draft): { cells: readonly Cell[]; count: number } {
    const matches = (other: State): boolean => state === undefined || shownState(other) === state;
    const runs = this.runs.filter((run) => matches(run.state) && (call !== 'retryAll' || !this.#isSuperseded(run)));
    const isEmpty = this.runs.length === 0;
    const results = runs.map((run) => this.#apply({ call, state: run.state }, draft, run));
    const children = this.children.filter(
      (child) => call === 'cancelAll' && namesChildren && child.state === 'waiting' && matches('waiting'),
    );
    for (const { caller } of children) this.endChild(caller, 'canceled');
    this.#passTurn();
    return {
      cells: isEmpty ? [{ call, state: 'none' }] : results.map(({ cell }) => cell),
      count: results.filter(({ effect }) => !isIdle(effect)).length + children.length,
    };
  }

  /** What the handler of a running run has done. It receives all messages before it completes. */
  handled(run: ModelRun, outcome: Outcome): void {
    if (outcome === 'call') this.children.push({ caller: run, state: 'waiting' });
    if (outcome === 'complete') [run.received, run.mail] = [run.mail, []];
    run.hasFailedAttempt ||= outcome === 'backOff' || outcome === 'giveUp';
    const states = {
      complete: 'completed',
      backOff: 'retrying',
      giveUp: run.endsAsFailed ? 'failed' : 'incident',
      call: 'sleeping',
    } as const;
    run.state = states[outcome];
    if (run.state === 'failed' || (run.state === 'completed' && run.isDebounced && !run.hasKeptId)) this.#free(run);
    // A successor may have taken the id, and freed it by its cancellation.
    else if (run.state === 'completed' && run.hasId) this.#holder ??= run;
    this.#passTurn();
  }

  endChild(caller: ModelRun, state: 'completed' | 'canceled'): void {
    for (const child of this.children) if (child.caller === caller && child.state === 'waiting') child.state = state;
    if (caller.state === 'sleeping') caller.state = 'waiting';
  }

  /** The newest open run. A retry and a message go to one whose turn it is. In a sequence, other calls than `enqueue` find only an open run. */
  subjectOf(call: Call): ModelRun | undefined {
    const [open, last] = [this.open, this.runs.findLast(({ hasId }) => hasId)];
    if (open.length > 0 && !this.isSequence) return isRetry(call) || (isSend(call) && !isOrEnqueue(call)) ? this.#inTurn : open.at(-1);
    if (isOption(call)) return this.#holder ?? (last?.state === 'completed' ? undefined : last);
    if (this.isSequence) return open.find(({ hasId }) => hasId);
    return last?.hasLostId === true ? undefined : last;
  }

  get #inTurn(): ModelRun | undefined {
    return this.open.findLast(({ state }) => state !== 'queued');
  }

  #apply(cell: Cell, draft: Draft, subject: ModelRun | undefined): Expected {
    const isIdTaken = subject?.hasId === true && !isOpen(subject) && this.open.some(({ hasId }) => hasId);
    const isInTheWay = (effect: Effect): boolean => (effect === 'resumes' || effect === 'repeats') && isIdTaken;
    const listed = effectOf(cell) === 'reschedules' && subject?.wasTaken === true ? 'follows' : effectOf(cell);
    const isSuperseded = cell.call === 'retry' && subject?.state === 'failed' && this.#isSuperseded(subject);
    const effect = isInTheWay(listed) || isSuperseded ? 'refuses' : listed;
    return { cell, effect, run: this.#take(effect, cell.call, draft, subject as ModelRun) };
  }

  #take(effect: Effect, call: Call, draft: Draft, subject: ModelRun): ModelRun | undefined {
    switch (effect) {
      case 'ignores':
      case 'misses':
      case 'refuses':
      case 'declines':
      case 'recalls':
        return undefined;
      case 'returns':
        return isOption(call) ? (this.#holder ?? subject) : subject;
      case 'replaces':
        for (const run of this.open) this.#cancel(run);
        return this.#take('starts', call, draft, subject);
      case 'starts':
        return this.#start({ ...draft, mail: isOrEnqueue(call) ? [draft.label] : [] }, firstState(draft), call);
      case 'follows':
      case 'joins':
        return this.#start({ ...draft, mail: [] }, 'queued', call);
      case 'updates':
        return Object.assign(subject, { label: draft.label });
      case 'reschedules':
        if (call !== 'debounce') subject.isDebounced = isDebounce(call);
        return Object.assign(subject, draft, { state: subject.state === 'queued' ? 'queued' : firstState(draft) });
      case 'deletes':
        this.#delete(subject);
        return undefined;
      case 'cancels':
        return this.#cancel(subject);
      case 'offers':
      case 'resumes':
      case 'repeats':
        if (call === 'retry + input') subject.label = draft.label;
        return isOpen(subject) ? Object.assign(subject, { state: 'waiting' }) : this.#restart(subject, effect === 'resumes');
      case 'delivers':
        return Object.assign(subject, { mail: [...subject.mail, draft.label] });
      case 'forwards':
        return this.#take('delivers', call, draft, this.#inTurn as ModelRun);
    }
  }

  #start({ label, endsAsFailed, isDelayed, mail }: Draft & Pick<ModelRun, 'mail'>, state: ModelRun['state'], call: Call): ModelRun {
    const marks = { received: [], hasFailedAttempt: false, wasTaken: false, isRetried: false, isOutdated: false };
    const kind = { isDebounced: isDebounce(call), hasId: call !== 'sequence' };
    const run = {
      key: 0n,
      label,
      state,
      endsAsFailed,
      isDelayed,
      mail,
      former: undefined,
      ...marks,
      ...kind,
      hasKeptId: false,
      tookId: false,
      hasLostId: false,
    };
    const takesId = call !== 'debounce' || this.#holder === undefined || (this.#holder === this.open.at(-1) && this.#holder.isDebounced);
    if (takesId && run.isDebounced && this.#holder !== undefined) run.hasKeptId = !isOpen(this.#holder) || this.#holder.hasKeptId;
    this.#all.push(run);
    run.tookId = takesId && run.hasId;
    if (run.tookId) this.#holder = run;
    return run;
  }

  /** It goes to the back of its sequence. Of its id, no other run is open. */
  #restart(former: ModelRun, goesOn: boolean): ModelRun {
    former.isRetried = true;
    const run = this.#start(
      { ...former, isDelayed: false, mail: [...former.received, ...former.mail] },
      'queued',
      former.hasId ? 'keep' : 'sequence',
    );
    return Object.assign(run, { key: former.key, wasTaken: goesOn, former });
  }

  #delete(run: ModelRun): void {
    if (run.former !== undefined) this.#delete(run.former);
    const index = this.#all.indexOf(run);
    const ended = this.#all.slice(0, index).filter((other) => !isOpen(other) && other.hasId);
    const [before, worked] = [ended.at(-1), ended.findLast(({ state }) => state !== 'canceled')];
    if (before !== undefined) before.hasLostId = true;
    if (worked !== undefined && run.hasId && run.state !== 'canceled') worked.isOutdated = true;
    this.#all.splice(index, 1);
    this.children = this.children.filter(({ caller }) => caller !== run);
  }

  #cancel(run: ModelRun): ModelRun {
    run.state = 'canceled';
    this.endChild(run, 'canceled');
    this.#free(run);
    return run;
  }

  #free(run: ModelRun): void {
    const earlier = this.#all.slice(0, this.#all.indexOf(run));
    if (this.#holder === run) this.#holder = earlier.findLast((other) => other.tookId && isOpen(other));
  }

  #passTurn(): void {
    const [first] = this.open;
    if (first?.state === 'queued') first.state = firstState(first);
  }

  /** The rules of "Bulk calls" on the page on jobs. */
  #isSuperseded(run: ModelRun): boolean {
    const hasBegun = ({ state, hasFailedAttempt }: ModelRun): boolean =>
      hasFailedAttempt || !['waiting', 'queued', 'delayed'].includes(state);
    if (!run.hasId) return false;
    // In a sequence, only the state knows of a deleted run, and that has only failed ones.
    if (this.isSequence ? run.isOutdated && run.state === 'failed' : run.isOutdated || (run.hasLostId && run.state === 'canceled'))
      return true;
    return this.#all.slice(this.#all.indexOf(run) + 1).some((later) => {
      if (!later.hasId) return false;
      const counts = later.state !== 'canceled';
      if (run.state === 'failed') return counts;
      if (run.state === 'incident') return counts && hasBegun(later);
      return run.state === 'canceled' || (run.state === 'completed' && later.state === 'completed' && !later.isRetried);
    });
  }
}
