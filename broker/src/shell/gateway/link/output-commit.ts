/**
 * Holds back commands for other clusters until the archive (the continuous backup) has the engine steps that sent them. This is the output
 * commit rule: no other cluster may act on what a promoted standby would not know. A *barrier* waits until the archive has all that was
 * processed so far. Three kinds of commands are held:
 *
 * - Steps of a move. Without them, a standby would run an instance that has left, or not know one that has come.
 * - Acknowledgements of messages and signals. The sender then forgets them, so a standby that lacked one would never get it.
 * - Instance starts that are handed to another cluster. A standby that lacked one would fire its timer or take its signal again.
 */
import type { Problem } from '../../../core/protocol/problem.ts';
import type { AnyCommand } from '../../../core/protocol/record.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Platform } from '../../platform/platform.ts';
import { type Cancel, sleep, until } from '../../platform/timers.ts';

/** Commands that wait for the next barrier. Further ones are dropped, and their partitions repeat them. */
const WAITING_MAX = 50_000;
/** Pause after a barrier, unless a move waits. Each barrier writes to the archive, and messages can flow all day. Milliseconds. */
export const BARRIER_PAUSE_MS = 250;
/** When the archive has failed for so long, acknowledgements pass, so that its outage does not stop the fleet. Milliseconds. */
export const OUTAGE_MS_MAX = 60_000;
/** Longest wait of a cluster that joins a fleet, in milliseconds. The home gives the whole call 5 s. */
const JOIN_MS_MAX = 3_000;

/** Barriers that have failed in a row, by the monotonic clock. */
interface Outage {
  readonly firstMs: number;
  readonly lastMs: number;
}

export class OutputCommit {
  readonly #barrier: () => Promise<Problem | undefined>;
  readonly #platform: Pick<Platform, 'clock' | 'timers'>;
  readonly #log: Logger;
  readonly #waiting: (() => void)[] = [];
  #isWanted = false;
  #hasMove = false;
  #isRunning = false;
  #cancelPause: Cancel | undefined;
  #lastOutage: Outage | undefined;

  /** `barrier` resolves when the archive has all that was processed before its call, or with the reason why it does not. */
  constructor(barrier: () => Promise<Problem | undefined>, platform: Pick<Platform, 'clock' | 'timers'>, log: Logger) {
    this.#barrier = barrier;
    this.#platform = platform;
    this.#log = log;
  }

  /** Calls `send` when the command may leave the cluster, or never. */
  release(command: AnyCommand, send: () => void): void {
    const isMove = isOfMove(command);
    if (!isMove && !isAcknowledgement(command) && !isStart(command)) return send();
    if (!isMove && isLong(this.#outage)) send();
    else if (this.#waiting.length < WAITING_MAX) this.#waiting.push(send);
    this.#isWanted = true;
    this.#hasMove ||= isMove;
    this.#start();
  }

  /**
   * Resolves when the archive records that the cluster has joined its fleet, or the time is over. Otherwise a standby would not know the
   * fleet.
   */
  async archiveJoin(): Promise<void> {
    const { timers } = this.#platform;
    let failure: Problem | undefined = { problem: 'it has not answered in time' };
    let isOver = false;
    const repeat = async (): Promise<void> => {
      while (!isOver && (failure = await this.#barrier()) !== undefined) await sleep(timers, BARRIER_PAUSE_MS);
    };
    void repeat();
    await until(timers, () => failure === undefined, JOIN_MS_MAX);
    isOver = true;
    if (failure !== undefined)
      this.#log.warn(
        {},
        `the archive lacks that this cluster has joined a fleet, so until it works, a standby or a backup is in none: ${failure.problem}`,
      );
  }

  close(): void {
    this.#cancelPause?.();
  }

  /** The current outage of the archive. An old failure does not count, because no barrier has tested the archive since. */
  get #outage(): Outage | undefined {
    const outage = this.#lastOutage;
    return outage !== undefined && this.#platform.clock.monotonicMs() - outage.lastMs < OUTAGE_MS_MAX ? outage : undefined;
  }

  #start(): void {
    if (!this.#isWanted || this.#isRunning || (this.#cancelPause !== undefined && !this.#hasMove)) return;
    this.#cancelPause?.();
    this.#isRunning = true;
    // The other commands of this batch share the barrier.
    queueMicrotask(() => void this.#run());
  }

  async #run(): Promise<void> {
    const sends = this.#waiting.splice(0);
    [this.#isWanted, this.#hasMove] = [false, false];
    const failure = await this.#barrier();
    if (failure === undefined) {
      this.#lastOutage = undefined;
      for (const send of sends) send();
    } else this.#failed(failure);
    this.#isRunning = false;
    this.#cancelPause = this.#platform.timers.schedule(BARRIER_PAUSE_MS, () => {
      this.#cancelPause = undefined;
      this.#start();
    });
    this.#start();
  }

  #failed({ problem }: Problem): void {
    const before = this.#outage;
    const lastMs = this.#platform.clock.monotonicMs();
    this.#lastOutage = { firstMs: before?.firstMs ?? lastMs, lastMs };
    if (before === undefined) this.#log.warn({}, `moves and messages between clusters wait for the archive: ${problem}`);
    else if (!isLong(before) && isLong(this.#lastOutage))
      this.#log.warn({}, `messages between clusters go on without the archive, so a forced promotion can lose them: ${problem}`);
  }
}

function isLong(outage: Outage | undefined): boolean {
  return outage !== undefined && outage.lastMs - outage.firstMs >= OUTAGE_MS_MAX;
}

/** Whether a command belongs to the move of an instance. That includes the command that points a subscription to the instance's new key. */
function isOfMove(command: AnyCommand): boolean {
  return command.valueType === 'INSTANCE_MOVE' || (command.valueType === 'MESSAGE_SUBSCRIPTION' && command.value.formerKey >= 0n);
}

function isStart({ valueType, intent, value }: AnyCommand): boolean {
  return valueType === 'FLEET_DELIVERY' && intent === 'RECEIVE' && value.kind === 'START';
}

/** The command that deletes a subscription counts if it names a message, because it then also answers the offer of that message. */
function isAcknowledgement({ valueType, intent, value }: AnyCommand): boolean {
  if (valueType === 'FLEET_DELIVERY') return intent === 'ACKNOWLEDGE';
  return valueType === 'MESSAGE_SUBSCRIPTION' && (intent === 'CORRELATE' || (intent === 'DELETE' && value.messageKey >= 0));
}
