/**
 * Runs scenarios on three broker processes with three partitions. Instances, messages and signals go to all of
 * them, and the results must be those of one partition. What happens on several partitions at a time has no
 * order, so the parts of a result are compared without one.
 *
 * By default it runs a sample. ALL=1 runs all scenarios, ONLY=pattern those whose group/name matches.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { drive, type Target } from '../conformance/runner/drive.ts';
import { openGateway, openOwn } from '../conformance/runner/gateway.ts';
import { settleByMarker } from '../conformance/runner/quiet.ts';
import { createPartitionSource, type LogRecord, type RecordSource } from '../conformance/runner/record.ts';
import { resultOf } from '../conformance/runner/result.ts';
import { actOnOurUserTask } from '../conformance/runner/user-task.ts';
import { TestCluster } from '../faults/cluster.ts';
import { allScenarioFiles } from './expectation.ts';
import { ownCommands } from './own-commands.ts';

const { ONLY, ALL } = process.env;
const PARTITIONS = 3;
/** The sample has one scenario in so many. */
const SAMPLE_EVERY = 20;
/** The clock moves in steps, so that an element that one timer starts can set the next timer in time. */
const CLOCK_STEP_MS = 250;
const CLOCK_STEPS_MAX = 100;
/** Commands between two partitions must arrive in this time, also on a busy machine. */
const QUIET_GAP_MS = 20;
/** An answer that takes longer may wait for the clock. */
const ANSWER_WAIT_MS = 1_000;
/** What a result says about the elements in front of it; see `resultOf`. */
const PART = /^(.*?)( terminated| migrated| resolved| withdrawn| unparked| timed out| can be activated again| created| completed)?$/;
/** Scenarios that are left out, and why. Most are about an order that holds within one partition only. */
const LEFT_OUT: Readonly<Record<string, string>> = {
  'timer-start-cycles': 'it names a date that the clock of these brokers has passed',
  'job-priority': 'each partition has a queue of jobs of its own',
  'receive-task-and-boundary-at-once': 'two messages come from another partition, and the first one decides',
  'fault-event-sub-processes-at-once': 'two messages come from different partitions, and the first one decides',
};
const modelsUrls = [new URL('./models/', import.meta.url), new URL('../models/', import.meta.url)];

const scenarios = (await allScenarioFiles())
  .flatMap((file) => file.scenarios)
  .filter(({ name }) => LEFT_OUT[name] === undefined)
  .filter(({ group, name }, index) =>
    ONLY === undefined ? ALL !== undefined || index % SAMPLE_EVERY === 0 : new RegExp(ONLY).test(`${group}/${name}`),
  );

describe('three brokers with three partitions', () => {
  let cluster: TestCluster;
  let target: Target;

  const moveClocks = async (move: object): Promise<void> => {
    const requests = cluster.nodes.map((node) =>
      fetch(`http://${cluster.broker(node).management}/clock`, { method: 'POST', body: JSON.stringify(move) }),
    );
    await Promise.all(requests);
  };

  beforeAll(async () => {
    cluster = await TestCluster.start({
      brokers: PARTITIONS,
      partitions: PARTITIONS,
      replicationFactor: PARTITIONS,
      flags: { clock: 'controlled' },
    });
    await moveClocks({ pin: new Date().toISOString() });
    const client = openGateway(cluster.broker(0).gateway);
    const own = openOwn(cluster.broker(0).gateway);
    const records = await leadersRecords(cluster);
    const unread: LogRecord[] = [];
    const rest = async (): Promise<void> => void unread.push(...(await settleByMarker(client, records, QUIET_GAP_MS, PARTITIONS)));
    target = {
      client,
      own,
      modelsUrls,
      verbs: ownCommands,
      version: 'Millrace',
      settle: () => rest().then(() => unread.splice(0)),
      actOnUserTask: (step, names) => actOnOurUserTask(step, own, names),
      // A packet between partitions may get lost while the leaders change. It is repeated when time passes.
      async answered(outcome) {
        let isOpen = true;
        const settled = outcome.finally(() => {
          isOpen = false;
        });
        for (let waits = 0; isOpen; waits++) {
          await Promise.race([settled, sleep(ANSWER_WAIT_MS)]);
          // Brokers that are only slow must not see time pass: it would end leases and fire timers.
          if (isOpen && waits > 0) await rest();
          if (isOpen && waits > 0) await moveClocks({ advance: `PT${ANSWER_WAIT_MS / 1000}S` });
        }
        return settled;
      },
      async wait(ms) {
        const stepMs = Math.max(CLOCK_STEP_MS, ms / CLOCK_STEPS_MAX);
        for (let gone = 0; gone < ms; gone += stepMs) {
          await moveClocks({ advance: `PT${Math.min(stepMs, ms - gone) / 1000}S` });
          await sleep(CLOCK_STEP_MS / 10);
        }
      },
    };
  }, 120_000);

  afterAll(async () => {
    target.client.close();
    target.own?.close();
    await cluster.stop();
  });

  test.each(scenarios)('$group/$name', { timeout: 240_000 }, async (scenario) => {
    const { steps } = await drive(scenario, target);
    const lines = (results: readonly string[]): readonly string[] =>
      results.map((result, index) => `${scenario.steps[index]?.text}\n  -> ${withoutOrder(result)}`);
    expect(lines(steps.map(resultOf))).toEqual(lines(scenario.steps.map(({ result }) => result)));
  });
});

/** The records of each partition from its leader, which has them first. */
async function leadersRecords(cluster: TestCluster): Promise<RecordSource> {
  const sources = await Promise.all(
    Array.from({ length: PARTITIONS }, async (_, index) => {
      const leader = (await cluster.leaderOf(index + 1)) ?? 0;
      return createPartitionSource(`http://${cluster.broker(leader).management}/records`, String(index + 1));
    }),
  );
  return { next: async () => (await Promise.all(sources.map((source) => source.next()))).flat() };
}

function withoutOrder(result: string): string {
  const parts = result.split('; ').map((part) => {
    const [, names = part, word = ''] = PART.exec(part) ?? [];
    return `${names.split(', ').sort().join(', ')}${word}`;
  });
  return parts.join('; ');
}
