/**
 * Distribution: the deployment partition sends a command to all other partitions. Each gets the
 * commands in the same order and repeatedly until it acknowledges them.
 */
import { ByteReader, ByteWriter } from '../../protocol/bytes.ts';
import type { CommandIntent } from '../../protocol/command-intents.ts';
import type { Field } from '../../protocol/field.ts';
import type { AnyRecord, RecordOf } from '../../protocol/record.ts';
import { type Value, type ValueTypeName, valueTypes } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';
import { backoffMs } from '../state/resending.ts';

/**
 * Time until a command is repeated, in milliseconds; it doubles with each repeat. A deployment is
 * answered after this time at the latest, even if a partition does not acknowledge. This is shorter
 * than the request time-outs of clients, which begin at 10 s.
 */
export const RETRY_FIRST_MS = 2_000;
/**
 * Longest time between two repeats, in milliseconds. A partition that was away lacks definitions
 * for this long at most.
 */
export const RETRY_LAST_MS = 30_000;

/** Id of the partition that decides deployments and deletions. */
const DEPLOYMENT_PARTITION_ID = 1;

/** Sends a command to every other partition. `key` becomes the key of the distributed command. */
export function distribute<T extends ValueTypeName>(
  p: Processing,
  valueType: T,
  intent: CommandIntent<T>,
  key: number,
  value: Value<T>,
): void {
  if (p.config.partition === p.config.deploymentPartition) distributeAfter(p, p.config.partitionId, valueType, intent, key, value);
}

/** Does the same as {@link distribute} for the partitions with a higher id than `partitionId`. */
export function distributeAfter<T extends ValueTypeName>(
  p: Processing,
  partitionId: number,
  valueType: T,
  intent: CommandIntent<T>,
  key: number,
  value: Value<T>,
): void {
  const partitions: number[] = [];
  for (let id = partitionId + 1; id <= p.partitionCount; id++) partitions.push(id);
  if (partitions.length === 0) return;
  p.emit('COMMAND_DISTRIBUTION', 'STARTED', key, { valueType, intent, commandValue: encode(valueType, value), partitions });
  for (const partitionId of partitions) sendNext(p, partitionId);
}

/**
 * Answers the caller with `record` once every partition has acknowledged all commands so far. The
 * next command of the caller then finds the resources on every partition. Partitions that have
 * missed the first repeat are not waited for.
 */
export function answerWhenDistributed<T extends ValueTypeName>(p: Processing, record: RecordOf<T>): void {
  const distributionKey = p.state.distributions.newest();
  if (distributionKey === undefined || isLate(p)) p.answer(record);
  else if (p.command.requestId > 0)
    p.awaitedDistributions.add({ requestId: p.command.requestId, distributionKey, record: record as unknown as AnyRecord });
}

function isLate(p: Processing): boolean {
  return [...p.state.distributions.sent.entries()].some(([, sent]) => sent.retryAtMs - sent.sentAtMs > RETRY_FIRST_MS);
}

/**
 * Callers whose deployment has at most this revision stop waiting for the fleet's other clusters, and wait only for the partitions here.
 */
export function releaseCallers(p: Processing, upTo: number): void {
  for (const [number, { revision, ...caller }] of p.awaitedDistributions.all())
    if (revision !== undefined && revision <= upTo) p.awaitedDistributions.set(number, caller);
  if (isLate(p)) answerBefore(p, Number.MAX_SAFE_INTEGER);
  else answerDistributed(p);
}

/** Answers the callers whose distributions have ended, with all that were decided before. */
export function answerDistributed(p: Processing): void {
  answerBefore(p, p.state.distributions.oldest() ?? Number.MAX_SAFE_INTEGER);
}

function answerBefore(p: Processing, firstOpen: number): void {
  for (const [number, { requestId, distributionKey, revision, record }] of p.awaitedDistributions.all()) {
    if (distributionKey >= firstOpen || revision !== undefined) continue;
    p.awaitedDistributions.delete(number);
    p.answerTo(requestId, record as RecordOf<ValueTypeName>);
  }
}

/** Sends a partition its oldest command that is not acknowledged, unless one is on its way. */
export function sendNext(p: Processing, partitionId: number): void {
  const key = p.state.distributions.oldestFor(partitionId);
  if (key !== undefined && p.state.distributions.sent.get(partitionId) === undefined) sendTo(p, partitionId, key, RETRY_FIRST_MS);
}

/** Repeats a command that a partition has not acknowledged in time. */
export function sendAgain(p: Processing, partitionId: number): void {
  const sent = p.state.distributions.sent.get(partitionId);
  if (sent === undefined) return;
  answerBefore(p, Number.MAX_SAFE_INTEGER);
  sendTo(p, partitionId, sent.distributionKey, backoffMs({ firstMs: sent.retryAtMs - sent.sentAtMs, maxMs: RETRY_LAST_MS }, 1));
}

function sendTo(p: Processing, partitionId: number, key: number, waitMs: number): void {
  const row = p.state.distributions.get(key);
  if (row === undefined) return;
  const { valueType, intent, commandValue } = row.value;
  const retryAt = p.nowMs + waitMs;
  p.emit('COMMAND_DISTRIBUTION', 'DISTRIBUTING', key, { valueType, intent, partitionId, retryAt });
  const type = valueType as ValueTypeName;
  p.send(partitionId, type, intent as CommandIntent<ValueTypeName>, key, decode(type, commandValue) as Partial<Value<ValueTypeName>>);
}

/** On a receiver: whether a distributed command was processed before. */
export function isProcessedDistribution(p: Processing, key: number): boolean {
  return key <= p.state.distributions.lastReceived;
}

/** On a receiver: acknowledges a distributed command. */
export function acknowledge(p: Processing, key: number): void {
  p.send(DEPLOYMENT_PARTITION_ID, 'COMMAND_DISTRIBUTION', 'ACKNOWLEDGE', key, { partitionId: p.config.partitionId });
}

function codecOf(valueType: ValueTypeName): Field<unknown> {
  return valueTypes[valueType].codec;
}

/** A value as bytes, to send it within another record. */
export function encode(valueType: ValueTypeName, value: unknown): Uint8Array {
  const out = new ByteWriter();
  codecOf(valueType).write(out, value);
  return out.take();
}

/** The opposite of {@link encode}. */
export function decode(valueType: ValueTypeName, bytes: Uint8Array): unknown {
  return codecOf(valueType).read(new ByteReader(bytes));
}
