/** Tests the cut with written logs. `test/simulation/restores` has those of working clusters. */
import { expect, test } from 'vitest';
import { BatchWriter } from '../../../core/protocol/batch-codec.ts';
import type { AnyRecord, Cause } from '../../../core/protocol/record.ts';
import { timeline } from '../../../core/protocol/values/timeline.ts';
import type { LogBatch } from '../../partition/log/batch.ts';
import { computeCut } from './cut.ts';
import { EMPTY_BASE, type PartitionSource, type RestoreSource, type SourceBase } from './source.ts';

/** The time of a command, and what has caused it. */
type Command = readonly [timeMs: number, cause?: Cause];

function batchOf(position: number, facts: Partial<AnyRecord>, causes: readonly Cause[]): LogBatch {
  const unused = { key: -1, sourcePosition: -1, rejectionType: 'NULL_VAL', rejectionReason: '', operationReference: -1, requestId: 0 };
  const writer = new BatchWriter();
  writer.add({ ...unused, position, valueType: 'TIMELINE', value: timeline.codec.complete({ causes }), ...facts } as AnyRecord, '');
  return { term: 1, firstPosition: position, lastPosition: position, body: writer.take(), entries: [] };
}

/** The commands have the positions 2, 4, 6 and so on, each with its event behind it. */
function logOf(partitionId: number, commands: readonly Command[], { bases = [EMPTY_BASE], lacksLastEvent = false } = {}): PartitionSource {
  const batches = commands.flatMap(([timestampMs, cause], index) => {
    const [position, causes] = [2 * index + 2, cause === undefined ? [] : [cause]];
    return [
      batchOf(position, { recordType: 'COMMAND', intent: 'NOTE_CAUSES', timestampMs }, causes),
      batchOf(position + 1, { recordType: 'EVENT', intent: 'CAUSES_NOTED', timestampMs, sourcePosition: position }, causes),
    ];
  });
  if (lacksLastEvent) batches.pop();
  const read = (from: number): readonly LogBatch[] => batches.filter(({ lastPosition }) => lastPosition >= from);
  return { partitionId, firstPosition: 2, lastPosition: batches.length + 1, bases, histories: [], read };
}

const from = (partitionId: number, position: number): Cause => ({ partitionId, position });
const baseAt = (position: number, timeMs: number, causes: readonly number[]): SourceBase => ({ ...EMPTY_BASE, position, timeMs, causes });

function cutOf(partitions: readonly PartitionSource[], facts: Partial<RestoreSource>, notesMax?: number) {
  const cluster = { identity: 'a', clusterId: 0, firstPartitionCount: partitions.length, warnings: [], keepsUnprocessed: false };
  return computeCut({ ...cluster, partitions, toMs: undefined, newestMs: 0, earliestMs: 0, ...facts }, () => () => undefined, notesMax);
}

const positionsOf = async (cut: ReturnType<typeof cutOf>): Promise<readonly number[]> => (await cut).map(({ position }) => position);

/** The clock of partition 3 is ahead. Its second command has caused one of partition 2, and that one of partition 1. */
const chain = [
  logOf(1, [[10], [21, from(2, 2)], [22, from(2, 4)], [23, from(2, 2)], [24, from(2, 2)], [25, from(2, 2)]]),
  logOf(2, [[10], [20, from(3, 4)], [23]]),
  logOf(3, [[10], [50]]),
];

test.each([undefined, 1])('a partition goes back before a command whose cause is lost, and others follow (notes: %s)', async (notesMax) => {
  expect(await positionsOf(cutOf(chain, { toMs: 30 }, notesMax))).toEqual([4, 2, 2]);
  expect(await positionsOf(cutOf(chain, { toMs: 50 }, notesMax))).toEqual([12, 6, 4]);
});

test('a cut that would go back far is refused, with the time that can be restored', async () => {
  await expect(cutOf(chain, { toMs: 30, earliestMs: 25 })).rejects.toThrow('--to 1970-01-01T00:00:00.019Z');
});

test('a command without its events has not happened, and neither has what it has caused', async () => {
  const partitions = [logOf(1, [[10], [20]], { lacksLastEvent: true }), logOf(2, [[10], [21, from(1, 4)]])];
  expect(await cutOf(partitions, {})).toMatchObject([{ position: 2, keptPosition: 2 }, { position: 2 }]);
  expect(await cutOf(partitions, { keepsUnprocessed: true })).toMatchObject([{ position: 2, keptPosition: 4 }, { keptPosition: 2 }]);
});

test('a base that has a lost cause is not used, and without an older one there is no cut', async () => {
  const commands: readonly Command[] = [[10], [12], [20, from(2, 4)]];
  const [older, newer] = [baseAt(2, 11, []), baseAt(6, 21, [0, 4])];
  const sender = logOf(2, [[10], [50]]);
  expect(await cutOf([logOf(1, commands, { bases: [older, newer] }), sender], { toMs: 30 })).toMatchObject([
    { base: older, position: 4 },
    {},
  ]);
  expect(await cutOf([logOf(1, commands, { bases: [older, newer] }), sender], { toMs: 50 })).toMatchObject([
    { base: newer, position: 6 },
    {},
  ]);
  await expect(cutOf([logOf(1, commands, { bases: [newer] }), sender], { toMs: 30 })).rejects.toThrow('position 4 of partition 2');
});
