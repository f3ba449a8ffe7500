/** A query waits for the records that were held back while nobody read the history. */
import { expect, test } from 'vitest';
import type { ExportSource } from '../../partition/replica/records/export-source.ts';
import { turn } from '../../platform/event-loop.ts';
import type { ExporterThread } from '../exporters/exporter-thread.ts';
import { LocalAnswers } from './local-answers.ts';

/** Asks a history that lacks position 7. The refusal shows when the query goes on, and spares the test a thread. */
async function ask() {
  const seen = { position: 0, isAnswered: false, read: [] as number[], timeOut: (): void => undefined };
  const exporter = {
    settings: { folder: '', spec: { options: {} } },
    read(partitionId: number) {
      seen.read.push(partitionId);
      return { position: 7, waitMs: 1_000 };
    },
    position: () => seen.position,
    refusal: () => 'none',
  } as unknown as ExporterThread;
  const schedule = (_delayMs: number, run: () => void) => {
    seen.timeOut = run;
    return () => undefined;
  };
  const answers = new LocalAnswers({ exporter, timers: { schedule } });
  for (const number of [1, 2])
    answers.attach({ status: () => ({ role: 'leader' }) } as never, {} as ExportSource, {
      partitionId: number,
      number,
      deploymentPartition: 1,
    });
  const answered = answers.ask([1], { kind: 'get', collection: 'processInstances', key: '1' }, {}).then(() => {
    seen.isAnswered = true;
  });
  seen.position = 6;
  answers.changed();
  await turn();
  expect(seen.isAnswered).toBe(false);
  return { seen, answers, answered };
}

test('a query goes on when the history has caught up', async () => {
  const { seen, answers, answered } = await ask();
  seen.position = 7;
  answers.changed();
  await answered;
});

test('a query goes on without the records when they are late', async () => {
  const { seen, answered } = await ask();
  seen.timeOut();
  await answered;
});

test('a query leaves the other partitions to collect', async () => {
  expect((await ask()).seen.read).toEqual([1]);
});

test('a new replica leaves queries to the leader until its history has caught up once', () => {
  const seen = { role: 'learner', position: 0, lastPosition: 0, hasLeader: true };
  const exporter = { settings: { folder: '', spec: { options: {} } }, position: () => seen.position, isExporting: () => true };
  const timers = { schedule: () => () => undefined };
  const answers = new LocalAnswers({ exporter: exporter as unknown as ExporterThread, timers, isLedByOther: () => seen.hasLeader });
  answers.attach({ status: () => seen } as never, seen as unknown as ExportSource, { partitionId: 1, number: 1, deploymentPartition: 1 });
  const hasAfter = (change: Partial<typeof seen>): boolean => {
    Object.assign(seen, change);
    answers.changed();
    return answers.has(1);
  };
  expect(hasAfter({ lastPosition: 10, position: 10 })).toBe(false);
  expect(hasAfter({ role: 'follower', lastPosition: 500 })).toBe(false);
  expect(hasAfter({ hasLeader: false })).toBe(true);
  expect(hasAfter({ hasLeader: true, position: 499 })).toBe(false);
  expect(hasAfter({ position: 500, lastPosition: 600 })).toBe(true);
  expect(hasAfter({ lastPosition: 700 })).toBe(true);
});
