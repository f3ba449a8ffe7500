/**
 * The leader's end of command forwarding: submits the commands of all members to this broker's replica. A sender repeats a command whose
 * answer was lost, with the same request number. The receiver looks for that number in the log, so no command is applied twice.
 */
import { isRead, isWatch } from '../../../core/protocol/command-intents.ts';
import type { AnyCommand, AnyRecord, CommandOf } from '../../../core/protocol/record.ts';
import type { Answer, Partition } from '../../partition/replica/partition.ts';
import type { Timers } from '../../platform/timers.ts';
import { TransientMap } from '../../platform/transient-map.ts';
import type { WaitingCaller } from '../peers/peers.ts';
import { awaitsResult, EarlierCommands } from './earlier-commands.ts';
import type { Leaders } from './leaders.ts';
import { type Outcome, outcomeOf, type Submission } from './submit-codec.ts';

export class CommandReceiver {
  readonly #partition: Partition;
  readonly #leaders: Leaders;
  readonly #earlier: EarlierCommands;
  /** Commands of other members without an answer, by request number. */
  readonly #open = new TransientMap<number, Promise<Outcome>>();
  /** The committed position when this broker began to lead. */
  #leadsSince = 0;

  constructor(partition: Partition, leaders: Leaders, timers: Timers) {
    this.#partition = partition;
    this.#leaders = leaders;
    this.#earlier = new EarlierCommands(partition, timers);
  }

  /** Must be called when this broker begins to lead. Returns the committed position. */
  beginToLead(): number {
    this.#leadsSince = this.#partition.status().committedPosition;
    return this.#leadsSince;
  }

  /**
   * Submits a command. A repeated one is submitted only when the log does not have it. Otherwise its
   * answer comes from the log.
   */
  async submit(submission: Submission, signal?: AbortSignal): Promise<Outcome> {
    if (submission.isRepeated) return this.#repeat(submission, signal);
    const { command, exempt, allowance, keepsSealed, requestId } = submission;
    return this.#outcomeOf(await this.#partition.submit(command, { exempt, allowance, keepsSealed, signal, requestId }));
  }

  /**
   * Submits a command of another member. Its first attempt may still be under way when it is
   * repeated, because the connection was lost. Then both get the same answer.
   *
   * A first attempt that was sent to an earlier leadership of this broker may arrive now, after
   * another leader has processed its repeat. So it is not accepted.
   */
  receive(submission: Submission, caller: WaitingCaller): Promise<Outcome> {
    const { requestId, isCancellable, isRepeated, knownPosition } = submission;
    if (!isRepeated && knownPosition < this.#leadsSince)
      return Promise.resolve({
        ...this.#unavailable('the leader of the partition has changed', 'no'),
        committedPosition: this.#leadsSince,
      });
    const open = this.#open.get(requestId);
    if (open !== undefined) return open;
    const outcome = this.submit(submission, isCancellable ? caller.signal : undefined).finally(() => this.#open.delete(requestId));
    this.#open.set(requestId, outcome);
    return outcome;
  }

  async #repeat(submission: Submission, signal: AbortSignal | undefined): Promise<Outcome> {
    if (this.#partition.status().role !== 'leader')
      return this.#unavailable(`this broker does not lead partition ${this.#partition.id}`, 'no');
    const { command, requestId, knownPosition } = submission;
    // A read changes nothing, so it is safe to submit again. Its answer is not in the log anyway.
    if (onlyReads(command)) return this.submit({ ...submission, isRepeated: false }, signal);
    if (awaitsResult(command)) {
      // This command gets a new request number. With the original one, its rejection could be taken for the answer to the resubmitted
      // command.
      const answer = await this.#partition.submit(awaitAgain(command, requestId), { signal });
      if (answer.kind !== 'record') return this.#unavailable(answer.reason, 'unknown');
      if (!isNotFound(answer.record)) return outcomeOf(answer);
    }
    const found = await this.#earlier.find(requestId, knownPosition);
    if (found === 'absent') return this.submit({ ...submission, isRepeated: false }, signal);
    if (found !== 'unanswered') return outcomeOf(found);
    return {
      ...this.#unavailable('the leader of the partition has changed, and the command may have taken effect', 'unknown'),
      isAnswerLost: true,
    };
  }

  #unavailable(reason: string, written: 'no' | 'unknown'): Outcome {
    return this.#outcomeOf({ kind: 'unavailable', reason, written });
  }

  /** Names the leader to a caller that has asked the wrong member. */
  #outcomeOf(answer: Answer): Outcome {
    const leader = answer.kind === 'unavailable' ? this.#leaders.leaderOf(this.#partition.id) : undefined;
    return { ...outcomeOf(answer), leader: leader ?? '' };
  }
}

/**
 * Makes the command that attaches the caller to the result that its earlier attempt awaits. It follows that attempt in the log, so a
 * rejection means that the attempt was never written, that it was rejected, or that its instance has ended.
 */
function awaitAgain(command: CommandOf<'PROCESS_INSTANCE_CREATION'>, requestId: number): AnyCommand {
  return { ...command, value: { ...command.value, awaitedBy: requestId } };
}

function isNotFound({ recordType, rejectionType }: AnyRecord): boolean {
  return recordType === 'COMMAND_REJECTION' && rejectionType === 'NOT_FOUND';
}

function onlyReads(command: AnyCommand): boolean {
  const { valueType, intent } = command;
  return isRead(command) || isWatch(command) || (valueType === 'JOURNAL' && intent === 'READ');
}
