/** What the logs of a fleet say about moves, and about the messages of `roam`. */
import { clusterOfKey, wireKey } from '../../../broker/src/core/protocol/key.ts';
import type { AnyRecord, RecordOf } from '../../../broker/src/core/protocol/record.ts';

/** A move that has frozen its instance. */
export interface SealedMove {
  readonly instanceKey: bigint;
  readonly sealedMs: number;
  /** When the source has learned its end. */
  endedMs?: number;
  /** The keys of the copies that its target has made. */
  readonly arrivals: bigint[];
  atSource: 'frozen' | 'thawed' | 'left';
}

/** How a ping was published. */
export interface Publication {
  /** The instance that it was for. */
  readonly receiver: bigint;
  readonly clusterId: number;
  readonly atMs: number;
  /** Since when the partition had lacked the receiver's subscription. */
  readonly closedMs: number | undefined;
}

export class MoveLog {
  /** By the key of the move. */
  readonly sealed = new Map<bigint, SealedMove>();
  readonly counts = { clusterMoves: 0, partitionMoves: 0, thawedMoves: 0, movedLeases: 0 };
  /** The variables of each note and ping that an instance has taken. */
  readonly taken: string[] = [];
  /** When each was taken first. */
  readonly takenMs = new Map<string, number>();
  /** The jobs, timers and instances that have ended, each as the violation that a second end would be. */
  readonly steps: string[] = [];
  /** The keys of the jobs that a move has frozen. */
  readonly frozenJobs = new Set<bigint>();
  /** By first key: the clusters that moves have left, or were meant for. */
  readonly #visited = new Map<bigint, readonly number[]>();
  readonly #firstKeys = new Map<bigint, bigint>();
  /** By partition and correlation key: the instance that has last subscribed to pings there. */
  readonly #subscribers = new Map<string, bigint>();
  /** By the same: when that subscription was closed, while no other has been opened. */
  readonly #closedMs = new Map<string, number>();
  /** By the variables of an awaited ping. */
  readonly #published = new Map<string, Publication>();
  /** The variables of the pings that were offered. */
  readonly #offered = new Set<string>();

  /** The variables of the pings that were published where their subscription had been opened. */
  get awaitedPings(): readonly string[] {
    return [...this.#published.keys()];
  }

  /** The key with which an instance has begun. */
  firstKey(partition: number, counter: number): bigint {
    const key = wireKey(partition, counter);
    return this.#firstKeys.get(key) ?? key;
  }

  /** The key of an instance after all its moves. */
  lastKey(firstKey: bigint): bigint {
    return [...this.#firstKeys].findLast(([, first]) => first === firstKey)?.[0] ?? firstKey;
  }

  /** The clusters that have had an instance or a job. A target counts without an arrival, which may be in its lost seconds. */
  clustersOf(key: bigint): readonly number[] {
    return this.#visited.get(this.#firstKeys.get(key) ?? key) ?? [clusterOfKey(key)];
  }

  /** The publication of an awaited ping that was offered to nobody. */
  unoffered(ping: string): Publication | undefined {
    return this.#offered.has(ping) ? undefined : this.#published.get(ping);
  }

  /** When a ping was published that was offered to nobody, if its receiver was frozen then, or at most `reopenMs` before. */
  missedAtMs(ping: string, reopenMs: number): number | undefined {
    const published = this.unoffered(ping);
    if (published === undefined) return undefined;
    const { receiver, atMs } = published;
    const firstOf = (key: bigint): bigint => this.#firstKeys.get(key) ?? key;
    const moves = [...this.sealed.values()].filter(({ instanceKey }) => firstOf(instanceKey) === firstOf(receiver));
    return moves.some(({ sealedMs, endedMs = Infinity }) => sealedMs <= atMs && atMs <= endedMs + reopenMs) ? atMs : undefined;
  }

  /** Whether the log of the source must be read further before this record. */
  isEarly({ valueType, intent, value }: AnyRecord): boolean {
    return valueType === 'INSTANCE_MOVE' && intent === 'ARRIVED' && !this.sealed.has(value.moveKey);
  }

  note(partition: number, record: AnyRecord): void {
    if (record.valueType === 'INSTANCE_MOVE') this.#noteMove(partition, record);
    this.#noteMessage(partition, record);
    const step = stepOf(record);
    if (step !== undefined) this.steps.push(`${step.name} of instance ${this.firstKey(partition, step.processInstanceKey)}`);
  }

  #noteMessage(partition: number, { valueType, intent, value, timestampMs }: AnyRecord): void {
    if (valueType === 'MESSAGE_SUBSCRIPTION' && intent === 'CREATED' && value.messageName === 'ping') {
      this.#subscribers.set(`${partition} ${value.correlationKey}`, value.processInstanceKey);
      this.#closedMs.delete(`${partition} ${value.correlationKey}`);
    }
    if (valueType === 'MESSAGE_SUBSCRIPTION' && intent === 'DELETED' && value.messageName === 'ping') {
      const place = `${partition} ${value.correlationKey}`;
      if (this.#subscribers.get(place) === value.processInstanceKey) this.#closedMs.set(place, timestampMs);
    }
    if (valueType === 'MESSAGE' && intent === 'PUBLISHED' && value.name === 'ping') {
      const place = `${partition} ${value.correlationKey}`;
      const [receiver, closedMs, clusterId] = [
        this.#subscribers.get(place),
        this.#closedMs.get(place),
        clusterOfKey(wireKey(partition, 1)),
      ];
      if (receiver !== undefined) this.#published.set(value.variables, { receiver, clusterId, atMs: timestampMs, closedMs });
    }
    if (valueType === 'MESSAGE_SUBSCRIPTION' && intent === 'CORRELATING' && value.messageName === 'ping')
      this.#offered.add(value.variables);
    if (valueType === 'PROCESS_MESSAGE_SUBSCRIPTION' && intent === 'CORRELATED' && !value.interrupting) {
      this.taken.push(value.variables);
      this.takenMs.set(value.variables, Math.min(timestampMs, this.takenMs.get(value.variables) ?? Infinity));
    }
  }

  #noteFrozen(partition: number, { rows, processInstanceKey, clusterId }: RecordOf<'INSTANCE_MOVE'>['value']): void {
    for (const { key } of rows.jobs) this.frozenJobs.add(wireKey(partition, key));
    for (const counter of [processInstanceKey, ...rows.jobs.map(({ key }) => key)]) {
      const first = this.firstKey(partition, counter);
      this.#visited.set(first, [...this.clustersOf(first), clusterId]);
    }
  }

  #noteMove(partition: number, { intent, value, timestampMs: sealedMs }: RecordOf<'INSTANCE_MOVE'>): void {
    const instanceKey = wireKey(partition, value.processInstanceKey);
    if (intent === 'SEALED') this.sealed.set(value.moveKey, { instanceKey, sealedMs, arrivals: [], atSource: 'frozen' });
    if (intent === 'SEALED') this.#noteFrozen(partition, value);
    const move = this.sealed.get(value.moveKey);
    if (move === undefined) return;
    if (intent === 'MOVED' || intent === 'REFUSED') move.endedMs = sealedMs;
    if (intent === 'MOVED') move.atSource = 'left';
    if (intent === 'REFUSED') {
      move.atSource = 'thawed';
      this.counts.thawedMoves++;
    }
    if (intent !== 'ARRIVED') return;
    move.arrivals.push(instanceKey);
    this.counts[clusterOfKey(instanceKey) === clusterOfKey(move.instanceKey) ? 'partitionMoves' : 'clusterMoves']++;
    this.counts.movedLeases += value.rows.jobs.filter(({ state }) => state === 'ACTIVATED').length;
    for (const { key, otherKey } of value.keys) this.#firstKeys.set(wireKey(partition, key), this.#firstKeys.get(otherKey) ?? otherKey);
  }
}

/** No process has a loop, and none has two jobs or two timers. */
function stepOf({ valueType, intent, key, value }: AnyRecord): { readonly name: string; readonly processInstanceKey: number } | undefined {
  if (valueType === 'JOB' && intent === 'COMPLETED') return { name: 'job twice: the job', processInstanceKey: value.processInstanceKey };
  if (valueType === 'TIMER' && intent === 'TRIGGERED' && value.elementInstanceKey >= 0)
    return { name: 'timer twice: the timer', processInstanceKey: value.processInstanceKey };
  const isEnd = valueType === 'PROCESS_INSTANCE' && intent === 'ELEMENT_COMPLETED' && key === value.processInstanceKey;
  return isEnd ? { name: 'ends twice: the end', processInstanceKey: key } : undefined;
}
