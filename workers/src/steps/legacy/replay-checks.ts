/** Refuses, or warns of, a run that departs from its journal: docs/reference/worker-protocol.md, "Checks of a replay". */
import type { Logger } from '../../telemetry/log.ts';
import type { Identity } from '../names.ts';
import { refusalOf } from '../refusal.ts';
import type { StepRules } from '../step-rules.ts';
import type { CheckpointWatch } from './checkpoint-watch.ts';
import { Departure } from './departure.ts';
import type { Replay } from './replay.ts';

const labelOf = ({ kind, name }: Identity): string => `the ${kind} '${name}'`;

const REPEATED = "Its name repeats without a key, so a replay in another order would mix up the results. Pass { key } with the item's id";
const SHIFTED =
  'A loop that begins there skips work, because its steps count from 1. Let it begin at its first item: finished steps return at once';
const IGNORED =
  'The run has taken it, but this handler does not ask for it. If this is older code, it may repeat an effect. Set the edition';
const KEY_ADDED = "The journal has it without a key, so it would run twice. Use { key: (await ctx.patched('keys')) ? id : undefined }";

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
    if (this.#replay.undoing || past.hasOpen(use)) return;
    const isReplayed = past.has(use);
    if (hasKey && !isReplayed && past.lacksKeyOf(use)) throw new Departure(KEY_ADDED);
    if (hasKey) return;
    // A sleep has no effect and no result that could be mixed up.
    if (use.kind === 'sleep') return this.#watch?.noteSleep(use.name);
    this.#watch?.noteUse(labelOf(use), isReplayed, past.hasFurtherRound(use));
    if (isReplayed || use.occurrence === 1) return;
    if (this.#rules.isStrict) throw new Departure(REPEATED);
    this.#rules.warnOnce(this.#log(), { code: 'worker-step-repeated' }, `check ${labelOf(use)}. ${REPEATED}`);
  }

  /** Begins a new use. A strict worker first waits until it knows that the use is not in the replayed past. */
  whenItFits(use: Identity, begin: () => void): void {
    const { past } = this.#replay;
    const { place } = past;
    const { isStrict } = this.#rules;
    const patch = past.ignoredPatch();
    if (patch !== undefined) this.#rules.warnOnce(this.#log(), { code: 'worker-patch-ignored' }, `check the patch '${patch}'. ${IGNORED}`);
    const replayed = this.#replay.pastReplayed(use.kind);
    if (!replayed || !isStrict) begin();
    void replayed?.then(() => {
      const other = past.departureOf(use, place);
      if (!other) return isStrict ? begin() : undefined;
      const problem =
        `It is new, but this run has passed its place, and went on with ${labelOf(other)}. Guard a change of the code with ` +
        'ctx.patched, and put into steps whatever the handler awaits or may find changed';
      if (isStrict) this.#replay.end(refusalOf(labelOf(use), new Error(`${problem}. Then retry the run`)));
      else this.#rules.warnOnce(this.#log(), { code: 'worker-replay-departed' }, `check ${labelOf(use)}. ${problem}`);
    });
  }

  /** Returns whether a checkpoint is to be saved. One of a running step is that step's own position. */
  admitCheckpoint(variables: object): boolean {
    if (this.#replay.running > 0) return true;
    this.#watch?.noteCheckpoint(variables);
    if (!this.#rules.isStrict) return true;
    this.#rules.warnOfCheckpoint(this.#log());
    return false;
  }

  /** Stops a run whose loop a checkpoint has shifted, and then returns true. Warns where that is not sure. */
  stopIfShifted(): boolean {
    const shift = this.#watch?.shift();
    if (shift === undefined || this.#replay.undoing) return false;
    const label = `the checkpoint '${shift.variable}'`;
    if (shift.isSure) this.#replay.end(refusalOf(label, new Error(`${SHIFTED}. Then retry the run`)));
    else this.#rules.warnOnce(this.#log(), { code: 'worker-checkpoint-shift' }, `check ${label}. ${SHIFTED}`);
    return shift.isSure;
  }
}
