/**
 * Everything that a processed command tells the world: answers, which also carry jobs, and commands for other
 * partitions. They leave at once if every possible successor would process the command alike, and otherwise when its
 * events are committed. See `pin.ts`.
 */
import type { Effect } from '../../../../core/engine/step.ts';
import type { AnyRecord } from '../../../../core/protocol/record.ts';
import type { PartitionLoopParts } from './loop-parts.ts';

/** The outbox of one leader. What it holds when the leader ends is never seen. */
export class Outbox {
  readonly #parts: PartitionLoopParts;
  /** Limited by the events of one batch. */
  #held: (() => void)[] = [];
  #committedPin: string;

  /** The state must have only committed events. */
  constructor(parts: PartitionLoopParts) {
    this.#parts = parts;
    this.#committedPin = parts.engine.state.partition.configuration.pin;
  }

  /** The pin that a successor would find. */
  get committedPin(): string {
    return this.#committedPin;
  }

  get isWaiting(): boolean {
    return this.#held.length > 0;
  }

  /** Whether results may leave before their events are committed. */
  get answersEarly(): boolean {
    const { build, engine } = this.#parts;
    return build === undefined || (this.#committedPin === build && engine.state.partition.configuration.pin === build);
  }

  answer(requestId: number, record: AnyRecord, position: number): void {
    if (this.answersEarly) this.#parts.requests.answer(requestId, record, position);
    else this.#holdAnswer(requestId, record, position);
  }

  execute(effect: Effect): void {
    if (this.answersEarly) this.#parts.effects.execute(effect);
    else this.#holdEffect(effect);
  }

  /** The events of all processed commands are committed. */
  eventsCommitted(): void {
    this.#committedPin = this.#parts.engine.state.partition.configuration.pin;
    if (this.isWaiting) for (const release of this.#held.splice(0)) release();
  }

  // A closure in `answer` or `execute` would make each of their calls allocate its scope.
  #holdAnswer(requestId: number, record: AnyRecord, position: number): void {
    this.#held.push(() => this.#parts.requests.answer(requestId, record, position));
  }

  #holdEffect(effect: Effect): void {
    this.#held.push(() => this.#parts.effects.execute(effect));
  }
}
