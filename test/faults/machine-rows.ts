/** Disks that fail, wait or are full, and clocks that jump. */
import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterOptions, MachineFaults } from './cluster.ts';
import { nextLeader, nextPartition, type Row, THREE, withFewTerms } from './row.ts';

const MACHINES: ClusterOptions = { ...THREE, faulty: 'machines' };
const HOUR_MS = 3_600_000;
const CLOCK_FAULTS: readonly MachineFaults[] = [{ clockOffsetMs: HOUR_MS }, { clockOffsetMs: -HOUR_MS }, { clockDrift: 0.1 }];
const SLOW_SYNC_MS = 300;
const FAULT_MS = 5_000;
/** Elections that a slow disk may cause. A leader may lose its role once for each disk that becomes slow. */
const TERMS_OF_SLOW_DISK_MAX = 3;
/** After this time a disk no longer counts as full, in milliseconds. */
const RECOVERY_MS = 22_000;

export const machineRows: readonly Row[] = [
  {
    number: 12,
    fault: 'the disk of a leader fails; the broker is started again',
    cluster: MACHINES,
    async run(running) {
      const { cluster, works } = running;
      const leader = await nextLeader(running);
      const failedAtMs = performance.now();
      cluster.setMachineFaults(leader, { syncFails: true });
      await cluster.machineHasFailed(leader);
      await running.hasNewLeader(nextPartition(running), failedAtMs);
      await pause(FAULT_MS);
      await works();
      if ((await cluster.leaderOf(nextPartition(running))) === leader)
        throw new Error(`Expected that broker ${leader} does not lead any more, because its disk has failed`);
      await cluster.kill(leader);
      await cluster.startBroker(leader);
    },
  },
  {
    number: 13,
    fault: 'the disk of a leader is full for a while',
    cluster: MACHINES,
    async run(running) {
      const { cluster, works } = running;
      const leader = await nextLeader(running);
      cluster.setMachineFaults(leader, { isFull: true });
      await cluster.machineHasFailed(leader);
      await pause(FAULT_MS);
      // Another broker leads by now.
      await works();
      cluster.setMachineFaults(leader, {});
      await pause(RECOVERY_MS);
    },
  },
  {
    number: 14,
    fault: `the disk of a leader, then of two brokers, takes ${SLOW_SYNC_MS} ms longer`,
    cluster: MACHINES,
    async run(running) {
      const { cluster, works } = running;
      const leader = await nextLeader(running);
      await withFewTerms(running, TERMS_OF_SLOW_DISK_MAX, async () => {
        for (const node of [leader, (leader + 1) % cluster.nodes.length]) {
          cluster.setMachineFaults(node, { syncDelayMs: SLOW_SYNC_MS });
          await cluster.machineHasFailed(node);
          await pause(FAULT_MS);
        }
        await works();
      });
      for (const node of cluster.nodes) cluster.setMachineFaults(node, {});
    },
  },
  {
    number: 16,
    fault: 'the clock of a leader jumps by an hour or runs too fast, and another one leads',
    cluster: MACHINES,
    async run(running) {
      const { cluster, works, round } = running;
      const leader = await nextLeader(running);
      cluster.setMachineFaults(leader, CLOCK_FAULTS[round % CLOCK_FAULTS.length] ?? {});
      await pause(FAULT_MS);
      await cluster.kill(leader);
      await works();
      await cluster.startBroker(leader);
    },
  },
];
