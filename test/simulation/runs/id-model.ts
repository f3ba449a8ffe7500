/** The runs of one id, and their children, as the table says they must be. It makes no call. */
import { type Call, type Cell, type Effect, effectOf, isDebounce, isOption, type State } from './table.ts';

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
  hasFailedAttempt: boolean;
  /** A worker has had it, or the run that it continues. */
  wasTaken: boolean;
  /** Its time has not come, which shows when it gets its turn. */
  isDelayed: boolean;
  /** It frees its id when it completes. */
  isDebounced: boolean;
  /** It has ended, and a later run goes on in its place. */
  isRetried: boolean;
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

/** The state as the contract names it. */
export function shownState(state: State): State {
  if (state === 'queued') return 'waiting';
  return state === 'incident' ? 'failed' : state;
}

export class IdModel {
  /** A run that sleeps waits for its last one. */
  readonly children: { readonly caller: ModelRun; state: 'waiting' | 'completed' | 'canceled' }[] = [];
  readonly #all: ModelRun[] = [];
  /** The run that has taken the id last, unless it has freed it. `debounce` alone takes it only from another debounced run. */
  #holder: ModelRun | undefined;

  /** The oldest first. */
  get runs(): readonly ModelRun[] {
    return this.#all.filter(({ isRetried }) => !isRetried);
  }

  get open(): readonly ModelRun[] {
    return this.#all.filter(isOpen);
  }

  /** Applies a call for one run: `byKey`, or else the run that the id stands for. */
  call(call: Call, draft: Draft, byKey?: ModelRun): Expected {
    const subject = byKey ?? this.#subjectOf(call);
    const cell = { call, state: subject?.state ?? 'none' } as const;
    if (call === 'cancel' && byKey === undefined) {
      for (const run of this.open.filter((other) => other !== subject)) this.#apply({ call, state: run.state }, draft, run);
      this.#holder = undefined;
    }
    const expected = this.#apply(cell, draft, subject);
    this.#passTurn();
    return expected;
  }

  /** Applies a bulk call. Returns the cells that it meets, and how many runs it changes. */
  bulk(call: 'cancelAll' | 'retryAll', { state, namesChildren }: BulkFilter, draft: Draft): { cells: readonly Cell[]; count: number } {
    const matches = (other: State): boolean => state === undefined || shownState(other) === state;
    const runs = this.runs.filter((run) => matches(run.state) && (call === 'cancelAll' || !this.#isSuperseded(run)));
    const results = runs.map((run) => this.#apply({ call, state: run.state }, draft, run));
    const children = this.children.filter(
      (child) => call === 'cancelAll' && namesChildren && child.state === 'waiting' && matches('waiting'),
    );
    for (const { caller } of children) this.endChild(caller, 'canceled');
    this.#passTurn();
    return {
      cells: this.runs.length === 0 ? [{ call, state: 'none' }] : results.map(({ cell }) => cell),
      count: results.filter(({ effect }) => effect !== 'ignores' && effect !== 'refuses').length + children.length,
    };
  }

  /** What the handler of a running run has done. It receives all messages before it completes. */
  handled(run: ModelRun, outcome: Outcome): void {
    if (outcome === 'call') this.children.push({ caller: run, state: 'waiting' });
    if (outcome === 'complete') run.mail = [];
    run.hasFailedAttempt ||= outcome === 'backOff' || outcome === 'giveUp';
    const states = {
      complete: 'completed',
      backOff: 'retrying',
      giveUp: run.endsAsFailed ? 'failed' : 'incident',
      call: 'sleeping',
    } as const;
    run.state = states[outcome];
    if (run.state === 'failed' || (run.state === 'completed' && run.isDebounced)) this.#free(run);
    this.#passTurn();
  }

  endChild(caller: ModelRun, state: 'completed' | 'canceled'): void {
    for (const child of this.children) if (child.caller === caller && child.state === 'waiting') child.state = state;
    if (caller.state === 'sleeping') caller.state = 'waiting';
  }

  /** The newest open run. A retry and a message go to one whose turn it is. */
  #subjectOf(call: Call): ModelRun | undefined {
    const [open, last] = [this.open, this.runs.at(-1)];
    if (open.length > 0) return call === 'retry' || call === 'send' ? this.#inTurn : open.at(-1);
    if (!isOption(call)) return last;
    return this.#holder ?? (last?.state === 'completed' ? undefined : last);
  }

  get #inTurn(): ModelRun | undefined {
    return this.open.findLast(({ state }) => state !== 'queued');
  }

  #apply(cell: Cell, draft: Draft, subject: ModelRun | undefined): Expected {
    const isInTheWay = (effect: Effect): boolean =>
      (effect === 'resumes' || effect === 'repeats') && subject !== undefined && !isOpen(subject) && this.open.length > 0;
    const listed = effectOf(cell) === 'reschedules' && subject?.wasTaken === true ? 'follows' : effectOf(cell);
    const effect = isInTheWay(listed) ? 'refuses' : listed;
    return { cell, effect, run: this.#take(effect, cell.call, draft, subject as ModelRun) };
  }

  #take(effect: Effect, call: Call, draft: Draft, subject: ModelRun): ModelRun | undefined {
    switch (effect) {
      case 'ignores':
      case 'misses':
      case 'refuses':
        return undefined;
      case 'returns':
        return isOption(call) ? (this.#holder ?? subject) : subject;
      case 'replaces':
        for (const run of this.open) this.#cancel(run);
        return this.#take('starts', call, draft, subject);
      case 'starts':
        return this.#start({ ...draft, mail: call === 'orEnqueue' ? [draft.label] : [] }, draft.isDelayed ? 'delayed' : 'waiting', call);
      case 'follows':
        return this.#start({ ...draft, mail: [] }, 'queued', call);
      case 'updates':
        return Object.assign(subject, { label: draft.label });
      case 'reschedules':
        subject.isDebounced ||= call !== 'debounce';
        return Object.assign(subject, draft, { state: subject.state === 'queued' ? 'queued' : 'delayed' });
      case 'cancels':
        return this.#cancel(subject);
      case 'offers':
      case 'resumes':
      case 'repeats':
        if (isOpen(subject)) return Object.assign(subject, { state: 'waiting' });
        subject.isRetried = true;
        return Object.assign(this.#start({ ...subject, mail: effect === 'resumes' ? subject.mail : [] }, 'waiting', call), {
          key: subject.key,
          wasTaken: effect === 'resumes',
        });
      case 'delivers':
        return Object.assign(subject, { mail: [...subject.mail, draft.label] });
      case 'forwards':
        return this.#take('delivers', call, draft, this.#inTurn as ModelRun);
    }
  }

  #start({ label, endsAsFailed, isDelayed, mail }: Draft & Pick<ModelRun, 'mail'>, state: ModelRun['state'], call: Call): ModelRun {
    const run = {
      key: 0n,
      label,
      state,
      endsAsFailed,
      isDelayed,
      mail,
      hasFailedAttempt: false,
      wasTaken: false,
      isDebounced: isDebounce(call),
      isRetried: false,
    };
    const takesId = call !== 'debounce' || this.#holder === undefined || (this.#holder === this.open.at(-1) && this.#holder.isDebounced);
    this.#all.push(run);
    if (takesId) this.#holder = run;
    return run;
  }

  #cancel(run: ModelRun): ModelRun {
    run.state = 'canceled';
    this.endChild(run, 'canceled');
    this.#free(run);
    return run;
  }

  #free(run: ModelRun): void {
    if (this.#holder === run) this.#holder = undefined;
  }

  #passTurn(): void {
    const [first] = this.open;
    if (first?.state === 'queued') first.state = first.isDelayed ? 'delayed' : 'waiting';
  }

  /** The rules of "Bulk calls" on the page on jobs. */
  #isSuperseded(run: ModelRun): boolean {
    const hasBegun = ({ state, hasFailedAttempt }: ModelRun): boolean =>
      hasFailedAttempt || !['waiting', 'queued', 'delayed'].includes(state);
    return this.#all.slice(this.#all.indexOf(run) + 1).some((later) => {
      if (run.state === 'failed') return later.state !== 'canceled';
      if (run.state === 'incident') return later.state !== 'canceled' && hasBegun(later);
      return run.state === 'canceled' || (run.state === 'completed' && later.state === 'completed' && !later.isRetried);
    });
  }
}
