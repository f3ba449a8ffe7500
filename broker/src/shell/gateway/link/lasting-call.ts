/**
 * A long-lived streaming call of `CarryCommands`, which carries many batches of commands to another cluster, one at a time. The more
 * clusters share a load, the smaller the batches are, and a new call costs several times as much as a batch on an open one.
 */
import { status } from '../../../core/protocol/status.ts';
import { type CarryCommandsRequest, LinkService } from '../../../gen/proto/millrace/fleet/v1/link.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';
import type { CallFailure, Channel, ChannelStream } from '../fleet/channel.ts';

/** How long a call takes new batches. It is short, so that an open call hardly delays a gateway that stops. Milliseconds. */
export const LASTING_MS = 1_000;

const ENDED: CallFailure = { code: status.UNAVAILABLE, problem: 'the call ended without a response', isUnwritten: false, isAnswer: true };

export class LastingCall {
  /** Whether it takes a further batch. */
  isOpen = true;
  readonly #stream: ChannelStream<CarryCommandsRequest>;
  readonly #cancelEnd: Cancel;
  #answered: ((failure: CallFailure | undefined) => void) | undefined;

  /** `timeoutMs`: how long the last batch may take after the call has stopped taking new ones. */
  constructor(channel: Channel, timers: Timers, timeoutMs: number) {
    const ended = (failure: CallFailure | undefined): void => {
      this.isOpen = false;
      this.#cancelEnd();
      this.#answer(failure ?? ENDED);
    };
    const listener = { message: () => this.#answer(undefined), ended };
    this.#stream = channel.stream(LinkService.carryCommands, listener, { timeoutMs: LASTING_MS + timeoutMs });
    this.#cancelEnd = timers.schedule(LASTING_MS, () => {
      this.isOpen = false;
      this.#stream.end();
    });
  }

  /** Resolves with undefined if the batch was taken. */
  carry(request: Omit<CarryCommandsRequest, 'isWhole'>): Promise<CallFailure | undefined> {
    return new Promise((resolve) => {
      this.#answered = resolve;
      this.#stream.write({ ...request, isWhole: true });
    });
  }

  #answer(failure: CallFailure | undefined): void {
    this.#answered?.(failure);
    this.#answered = undefined;
  }
}
