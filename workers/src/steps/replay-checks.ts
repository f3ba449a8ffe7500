/** Refuses, or warns of, a run that departs from its journal: docs/reference/worker-protocol.md, "Checks of a replay". */
import { messageOf, NonRetryable } from '../errors.ts';
import type { Logger } from '../log.ts';
import { type Outcome, outcome } from '../outcome.ts';
import type { CheckpointWatch } from './checkpoint-watch.ts';
import type { Identity } from './names.ts';
import type { Replay } from './replay.ts';
import type { StepRules } from './step-rules.ts';

const labelOf = ({ kind, name }: Identity): string => `the ${kind} '${name}'`;

const REPEATED = "Its name repeats without a key, so a replay in another order would mix up the results. Pass { key } with the item's id";
const KEY_ADDED = "The journal has it without a key, so it would run twice. Use { key: (await ctx.patched('keys')) ? id : undefined }";

/** The job gets an incident. The handler does not get the error: it would take it for a failure of its step. */
export function refusalOf(label: string, error: unknown): Outcome {
  const message = `The worker refused ${label}. ${messageOf(error)}`;
  return outcome.fail(message, { retries: 0, cause: new NonRetryable(message, { cause: error }) });
}

export class ReplayChecks {
  readonly #replay: Replay;
  readonly #rules: StepRules;
  readonly #log: () => Logger;
  readonly #watch: CheckpointWatch | undefined;

  constructor(replay: Replay, rules: StepRules, log: () => Logger, watch: CheckpointWatch | undefined) {
    this.#replay = replay;
    this.#rules = rules;
    this.#log = log;
    this.#watch = watch;
  }

  /** Throws if the handler may not make a use under this name. */
  checkName(use: Identity, hasKey: boolean): void {
    const { past } = this.#replay;
    const isReplayed = past.has(use);
    if (hasKey && !isReplayed && past.lacksKeyOf(use)) throw new Error(KEY_ADDED);
    if (hasKey) return;
    // A sleep has no effect and no result that could be mixed up.
    if (use.kind === 'sleep') return this.#watch?.noteSleep(use.name);
    this.#watch?.noteUse(labelOf(use), isReplayed, past.hasFurtherRound(use));
    if (isReplayed || use.occurrence === 1) return;
    if (this.#rules.isStrict) throw new Error(REPEATED);
    this.#rules.warnOnce(this.#log(), { code: 'worker-step-repeated' }, `check ${labelOf(use)}. ${REPEATED}`);
  }

  /** Begins a new use. A strict worker first waits until it knows that the use is not in the replayed past. */
  whenItFits(use: Identity, begin: () => void): void {
    const { past } = this.#replay;
    const { place } = past;
    const { isStrict } = this.#rules;
    const replayed = this.#replay.pastReplayed();
    if (!replayed || !isStrict) begin();
    void replayed?.then(() => {
      const other = past.departureOf(use, place);
      if (!other) return isStrict ? begin() : undefined;
      const problem =
        `It is new, but this run has passed its place, and went on with ${labelOf(other)}. Guard a change of the code with ` +
        'ctx.patched, and put into steps whatever the handler awaits or may find changed';
      if (isStrict) this.#replay.end(refusalOf(labelOf(use), `${problem}. Then retry the run`));
      else this.#rules.warnOnce(this.#log(), { code: 'worker-replay-departed' }, `check ${labelOf(use)}. ${problem}`);
    });
  }

  /** Returns whether a checkpoint is to be saved. One of a running step is that step's own position. */
  admitCheckpoint(variables: object): boolean {
    if (this.#replay.running > 0) return true;
    this.#watch?.noteCheckpoint(variables);
    if (!this.#rules.isStrict) return true;
    const message = 'checkpoint between steps not saved: a replay must begin as the first run did. Remove it, or move it into a step';
    this.#rules.warnOnce(this.#log(), { code: 'worker-checkpoint-ignored' }, message);
    return false;
  }

  /** It is no proof: a saved time also differs in each replay. */
  warnOfShift(): void {
    const variable = this.#watch?.shiftedBy();
    if (variable === undefined) return;
    const message =
      `check the checkpoint '${variable}'. A loop that begins there skips work, because its steps count from 1. ` +
      'Let it begin at its first item, since finished steps return at once';
    this.#rules.warnOnce(this.#log(), { code: 'worker-checkpoint-shift' }, message);
  }
}
