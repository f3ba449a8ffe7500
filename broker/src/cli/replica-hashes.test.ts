/** Replicas are compared at equal positions, also while they move on. */
import { MillraceError } from '@millrace/client';
import { expect, test } from 'vitest';
import { compareReplicas, describeComparison, type ReplicaComparison } from './replica-hashes.ts';

const partition = { partitionId: 2, nodeIds: [1, 0, 2] };

/** `states`: what each look finds, by broker, as `position:hash`. The last one stays. */
function compare(states: Readonly<Record<number, readonly string[]>>): Promise<ReplicaComparison> {
  const looks = new Map<number, number>();
  return compareReplicas(
    partition,
    async (nodeId) => {
      const look = looks.get(nodeId) ?? 0;
      looks.set(nodeId, look + 1);
      const [position = '', hash = ''] = (states[nodeId]?.[look] ?? states[nodeId]?.at(-1) ?? '').split(':');
      return { hash, position: { partitionId: 2, position } };
    },
    async () => undefined,
  );
}

test('equal replicas are equal, also when they reach a position one after the other', async () => {
  const found = await compare({ 0: ['7:a', '9:b'], 1: ['9:b', '12:c'], 2: ['5:x', '9:b'] });
  expect(found).toEqual({ partitionId: 2, position: '9', differing: [] });
  expect(describeComparison(found)).toBe('partition 2: all replicas are equal at position 9');
});

test('a replica that differs is named, with the remedy', async () => {
  const found = await compare({ 0: ['9:b'], 1: ['9:wrong'], 2: ['9:b'] });
  expect(found.differing).toEqual([1]);
  expect(describeComparison(found)).toContain('broker 1 differs at position 9');
  expect(describeComparison(found)).toContain('millrace admin remove-replica 2 1, then add-replica 2 1');
});

test('if no state has a majority, the leader is right', async () => {
  expect((await compare({ 0: ['9:b'], 1: ['9:c'], 2: ['9:d'] })).differing).toEqual([0, 2]);
});

test('replicas that are never at the same position are not compared', async () => {
  const found = await compare({ 0: ['7:a'], 1: ['9:b'], 2: ['9:b'] });
  expect([found.position, describeComparison(found)]).toEqual([undefined, expect.stringContaining('not compared')]);
});

test('a replica that stands still is named, and only moving ones are blamed on the load', async () => {
  expect(describeComparison(await compare({ 0: ['7:a'], 1: ['9:b'], 2: ['9:b'] }))).toContain('broker 0 stands still');
  expect(describeComparison(await compare({ 0: ['5:a', '7:b'], 1: ['6:c', '9:d'], 2: ['8:e', '9:d'] }))).toContain('fewer commands');
});

test('a replica that is removed meanwhile fails only its partition, and a refused caller fails the command', async () => {
  const withError = (code: 'NOT_FOUND' | 'PERMISSION_DENIED') =>
    compareReplicas(
      partition,
      async (nodeId) => {
        if (nodeId === 0) throw new MillraceError(code, 'its reason');
        return { hash: 'a', position: { partitionId: 2, position: '9' } };
      },
      async () => undefined,
    );
  expect(describeComparison(await withError('NOT_FOUND'))).toMatch(/^partition 2: not compared, because broker 0 .*its reason/);
  await expect(withError('PERMISSION_DENIED')).rejects.toThrow('its reason');
});
