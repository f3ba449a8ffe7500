/**
 * Keeps the commands of other partitions that this one has forwarded to a third, to which their correlation keys have moved. They get lost
 * while the third is unreachable. Their senders cannot tell when it is back, so this partition resends them at that moment.
 */
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import type { Clock } from '../../../platform/clock.ts';

/** Time for which a command is kept, in milliseconds. Later, its sender repeats it in any case. */
const KEPT_MS = 10_000;
/** Limit of kept commands. The oldest ones are dropped. */
const KEPT_MAX = 1_000;

type Send = (partitionId: number, command: AnyCommand) => void;

/** The receivers handle a command once, however often it comes. */
export class ForwardedCommands {
  readonly #clock: Clock;
  readonly #send: Send;
  #kept: { readonly partitionId: number; readonly command: AnyCommand; readonly untilMs: number }[] = [];

  constructor(clock: Clock, send: Send) {
    this.#clock = clock;
    this.#send = send;
  }

  /** A command was sent. */
  sent(partitionId: number, command: AnyCommand): void {
    if (command.valueType !== 'FORWARDED_COMMAND') return;
    if (this.#kept.length === KEPT_MAX) this.#kept.shift();
    this.#kept.push({ partitionId, command, untilMs: this.#clock.monotonicMs() + KEPT_MS });
  }

  /** Another partition can be reached again. */
  repeat(): void {
    const nowMs = this.#clock.monotonicMs();
    this.#kept = this.#kept.filter(({ untilMs }) => untilMs > nowMs);
    for (const { partitionId, command } of this.#kept) this.#send(partitionId, command);
  }
}
