/** Exporters whose target is down. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { TestCluster } from './cluster.ts';
import { nextLeader, type Row, THREE } from './row.ts';

/** How long the target is down, in milliseconds. */
const DOWN_MS = 10_000;
/** Longest time in which the exporter gets all that it has missed, in milliseconds, and the time between looks. */
const BEHIND_MS_MAX = 60_000;
const POLL_MS = 200;

const module = fileURLToPath(new URL('noting-exporter.mjs', import.meta.url));

export const TWO_EXPORTERS = { exporter: [`steady:${module}`, `unsteady:${module}`] };

export const exporterRows: readonly Row[] = [
  {
    number: 22,
    fault: 'the target of an exporter is down, and a leader is killed meanwhile',
    cluster: { ...THREE, flags: TWO_EXPORTERS },
    async run(running) {
      const { cluster, works } = running;
      const switches = cluster.nodes.map((node) => join(cluster.dataDir(node), 'exporters', 'unsteady', 'down'));
      for (const path of switches) writeFileSync(path, '');
      await pause(DOWN_MS / 2);
      const leader = await nextLeader(running);
      await cluster.kill(leader);
      await works();
      await cluster.startBroker(leader);
      await pause(DOWN_MS / 2);
      for (const path of switches) rmSync(path);
      for (let partition = 1; partition <= THREE.partitions; partition++) await gotTheSame(cluster, partition);
    },
  },
];

/** Resolves when the exporter whose target was down has all records that the other one has now. */
export async function gotTheSame(cluster: TestCluster, partition: number): Promise<void> {
  const expected = positionsOf(cluster, 'steady', partition);
  for (let waitedMs = 0; waitedMs < BEHIND_MS_MAX; waitedMs += POLL_MS) {
    const found = positionsOf(cluster, 'unsteady', partition);
    if (expected.size > 0 && [...expected].every((position) => found.has(position))) return;
    await pause(POLL_MS);
  }
  throw new Error(
    `Expected that both exporters get the same records of partition ${partition}, but one lacks some after ${BEHIND_MS_MAX} ms`,
  );
}

/** The positions that an exporter has got on all brokers. On each broker, new ones must be behind the earlier ones. */
function positionsOf(cluster: TestCluster, exporter: string, partition: number): ReadonlySet<number> {
  const all = new Set<number>();
  for (const node of cluster.nodes) {
    const path = join(cluster.dataDir(node), 'exporters', exporter, `partition-${partition}`);
    const positions = existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n').map(Number) : [];
    const seen = new Set<number>();
    let last = 0;
    for (const position of positions) {
      if (!seen.has(position) && position < last)
        throw new Error(
          `Expected records in their order, but exporter ${exporter} got position ${position} of partition ${partition} after ${last}`,
        );
      seen.add(position);
      last = Math.max(last, position);
      all.add(position);
    }
  }
  return all;
}
