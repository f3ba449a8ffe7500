/** The promises about runs, ids, sequences and schedules. It knows only what clients and workers see. Times are milliseconds since 1970. */

/** A job that a client enqueues. The client repeats its request until it is confirmed. */
export interface Ask {
  readonly label: number;
  /** Empty: none. */
  readonly id: string;
  /** Whether the id stays taken after the end of its run. All asks with one id agree. */
  readonly keepsId: boolean;
  readonly dueMs: number;
  readonly sequence?: string | undefined;
  /** All asks with one id agree on REPLACE and AFTER. */
  readonly ifExists?: 'REPLACE' | 'AFTER' | 'FAIL';
  /** Its worker gives up: each time with `fail`, and once with `incident`, which a client then retries. */
  readonly onExhausted?: 'fail' | 'incident' | undefined;
}

export interface Answer {
  /** Undefined: ALREADY_EXISTS, which counts as repeated. */
  readonly key: bigint | undefined;
  readonly repeated: boolean;
  /** An attempt without an answer can still arrive after this one. */
  readonly wasResent: boolean;
}

export interface Plan {
  readonly id: string;
  readonly everyMs: number;
  readonly overlap: 'SKIP' | 'ALLOW' | 'QUEUE';
  readonly missed: 'ONCE' | 'SKIP' | 'ALL';
}

/** The variables of a job. */
export type Work = { readonly label: number } | { readonly schedule: string; readonly scheduledAt: string };

export interface Run {
  readonly name: string;
  /** It stays over retries, moves and restores. */
  readonly jobId: string;
  /** The runs of one lane must not overlap. */
  readonly lane: string | undefined;
  /** Undefined for a time of a schedule. */
  readonly ask?: Ask | undefined;
  /** `ending`: a worker has sent its last outcome. `ended`: that was confirmed. */
  state: 'running' | 'ending' | 'ended';
}

const jobName = (label: number): string => `job ${label}`;
const lineOf = ({ id, sequence }: Ask): string | undefined => id || sequence;
const overridesId = ({ ifExists }: Ask): boolean => ifExists === 'REPLACE' || ifExists === 'AFTER';
const timeName = (id: string, timeMs: number): string => `${id} at ${new Date(timeMs).toISOString()}`;

/** Each method throws a plain error that begins with the name of the broken promise. */
export class RunModel {
  readonly plans: readonly Plan[];
  readonly #asks = new Map<number, Ask>();
  readonly #answers = new Map<Ask, Answer>();
  /** The asks with the same id or sequence that were confirmed before it was sent. */
  readonly #earlier = new Map<Ask, readonly Ask[]>();
  readonly #runs = new Map<string, Run>();

  constructor(plans: readonly Plan[]) {
    this.plans = plans;
  }

  get digest(): string {
    return [...this.#runs.values()].map(({ jobId }) => jobId).join();
  }

  asked(ask: Ask): void {
    this.#asks.set(ask.label, ask);
    this.#earlier.set(ask, lineOf(ask) === undefined ? [] : this.#confirmedWith(ask));
  }

  answered(ask: Ask, answer: Answer): void {
    if (answer.repeated && ask.id === '') throw new Error(`swallowed: job ${ask.label} has no id, and counts as repeated`);
    if (answer.repeated && ask.ifExists === 'REPLACE') throw new Error(`not replaced: job ${ask.label} counts as repeated`);
    if (answer.repeated && (answer.key === undefined) !== (ask.ifExists === 'FAIL'))
      throw new Error(`wrong answer: job ${ask.label} with ifExists ${ask.ifExists} has got ${answer.key ?? 'ALREADY_EXISTS'}`);
    const rival = this.#started().find((other) => other.id === ask.id && (ask.keepsId || (this.#isOpen(other) && this.#isOpen(ask))));
    if (!answer.repeated && ask.id !== '' && !overridesId(ask) && rival !== undefined)
      throw new Error(`id forgotten: the jobs ${rival.label} and ${ask.label} have both started with the id ${ask.id}`);
    this.#answers.set(ask, answer);
  }

  /** A worker has got a job, perhaps again. */
  delivered(work: Work, jobId: string, nowMs: number): Run {
    const { name, lane, ask, dueMs } = this.#expected(work);
    const known = this.#runs.get(name);
    if (known?.jobId === jobId) return known;
    if (known !== undefined) throw new Error(`started twice: ${name} has the jobs ${known.jobId} and ${jobId}`);
    if (nowMs < dueMs) throw new Error(`too early: ${name} by ${dueMs - nowMs} ms`);
    const passed =
      ask?.sequence === undefined ? undefined : this.#confirmedWith(ask).find((one) => this.#isBefore(one, ask) && this.#isOpen(one));
    if (passed !== undefined) throw new Error(`out of order: ${name} begins before the end of job ${passed.label}`);
    const other = [...this.#runs.values()].find((run) => lane !== undefined && run.lane === lane && run.state === 'running');
    if (other !== undefined) throw new Error(`overlap: ${name} runs beside ${other.name}`);
    const run: Run = { name, jobId, lane, ask, state: 'running' };
    this.#runs.set(name, run);
    return run;
  }

  ending(run: Run): void {
    if (run.state === 'running') run.state = 'ending';
  }

  /** Whether a later job is known to have canceled it. */
  isReplaced({ ask }: Run): boolean {
    return ask?.ifExists === 'REPLACE' && this.#confirmedWith(ask).some((other) => this.#isBefore(ask, other));
  }

  /** `wasReplaced`: {@link isReplaced} when the outcome was sent. */
  ended(run: Run, wasReplaced: boolean): void {
    if (wasReplaced) throw new Error(`not replaced: ${run.name} has ended by itself`);
    if (run.state === 'ended') throw new Error(`ended twice: ${run.name}`);
    run.state = 'ended';
  }

  /** Only the jobs with these labels exist, and any run may have to end again. The times of the lost work stay started. */
  restored(labels: ReadonlySet<number>): void {
    for (const ask of this.#asks.values()) {
      if (labels.has(ask.label)) continue;
      if (this.#answers.delete(ask)) this.#asks.delete(ask.label);
      this.#runs.delete(jobName(ask.label));
    }
    for (const run of this.#runs.values()) run.state = 'ending';
  }

  /** A job that has not been answered, or has started and not ended. */
  unfinishedJob(): string | undefined {
    const open = [...this.#asks.values()].find((ask) => !this.#answers.has(ask));
    if (open !== undefined) return `no answer: job ${open.label}`;
    // With REPLACE and AFTER, a job may give way, but only to one that is not older.
    const isLost = (ask: Ask, { repeated }: Answer): boolean =>
      overridesId(ask)
        ? this.#confirmedWith(ask).every((other) => this.#isBefore(other, ask) || this.#isOpen(other))
        : !repeated && this.#isOpen(ask);
    const [lost] = [...this.#answers].find(([ask, answer]) => isLost(ask, answer)) ?? [];
    return lost && `job lost: job ${lost.label} was confirmed, and does not end`;
  }

  /** A time of the span that has not run. */
  missingTime({ id, everyMs }: Plan, fromMs: number, toMs: number): string | undefined {
    for (let timeMs = Math.ceil(fromMs / everyMs) * everyMs; timeMs <= toMs; timeMs += everyMs)
      if (!this.#runs.has(timeName(id, timeMs))) return `time lost: ${timeName(id, timeMs)}`;
    return undefined;
  }

  /** After all answers: a repeated job has not run, and its answer names a run with its id, by its first key or a later one. */
  checkRepeated(formerKeys: ReadonlyMap<bigint, bigint>): void {
    const firstKey = (key: bigint, former = formerKeys.get(key)): bigint => (former === undefined ? key : firstKey(former));
    const hasRun = ({ label }: Ask): boolean => this.#runs.has(jobName(label));
    for (const [ask, { key, repeated, wasResent }] of this.#answers) {
      if (!repeated || overridesId(ask)) continue;
      if (hasRun(ask) && (ask.keepsId || !wasResent)) throw new Error(`id forgotten: job ${ask.label} counts as repeated, and has run`);
      const holders = [...this.#answers].filter(([other]) => other.id === ask.id && hasRun(other));
      if (!holders.some(([, answer]) => key === undefined || answer.key === key || answer.key === firstKey(key) || answer.repeated))
        throw new Error(`swallowed: job ${ask.label} was answered with ${key}, which is no run with the id ${ask.id}`);
    }
  }

  #isOpen({ label }: Ask): boolean {
    return (this.#runs.get(jobName(label))?.state ?? 'running') === 'running';
  }

  #isBefore(one: Ask, other: Ask): boolean {
    return this.#earlier.get(other)?.includes(one) === true;
  }

  #confirmedWith(ask: Ask): readonly Ask[] {
    return [...this.#answers.keys()].filter((other) => lineOf(other) === lineOf(ask));
  }

  #started(): readonly Ask[] {
    return [...this.#answers].flatMap(([ask, { repeated }]) => (repeated ? [] : ask));
  }

  #expected(work: Work): Pick<Run, 'name' | 'lane' | 'ask'> & { readonly dueMs: number } {
    if ('label' in work) {
      const ask = this.#asks.get(work.label);
      if (ask === undefined) throw new Error(`from nowhere: job ${work.label}`);
      // The worker of a replaced run goes on until it hears of that.
      return { name: jobName(ask.label), lane: ask.ifExists === 'REPLACE' ? undefined : lineOf(ask), ask, dueMs: ask.dueMs };
    }
    const [plan, dueMs] = [this.plans.find(({ id }) => id === work.schedule), Date.parse(work.scheduledAt)];
    if (plan === undefined || dueMs % plan.everyMs !== 0) throw new Error(`from nowhere: ${JSON.stringify(work)}`);
    return { name: timeName(plan.id, dueMs), lane: plan.overlap === 'ALLOW' ? undefined : plan.id, dueMs };
  }
}
