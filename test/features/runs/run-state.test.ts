/** The engine and the history tell the same of each open run, under random commands. `SEEDS` and `FROM` choose the seeds. */

import { expect, test } from 'vitest';
import type { Engine } from '../../../broker/src/core/engine/engine.ts';
import { definitionRecords, instanceRecords } from '../../../broker/src/core/engine/state/state-records.ts';
import { counterOfKey } from '../../../broker/src/core/protocol/key.ts';
import type { RunState } from '../../../broker/src/core/protocol/values/run.ts';
import { HAS_RUN_STATES } from '../../../broker/src/shell/downstream/read-model/meta.ts';
import { SummedHistory } from '../../../broker/src/shell/downstream/read-model/time-sums/summed-history.suite.ts';
import { answered } from '../history/direct-read-model.ts';
import { RandomLives } from './random-lives.ts';

const SEEDS = Array.from({ length: Number(process.env['SEEDS'] ?? 3) }, (_, index) => Number(process.env['FROM'] ?? 1) + index);
const COMMANDS = 300;
const OPEN_STATES: readonly RunState[] = ['DELAYED', 'WAITING', 'RUNNING', 'SLEEPING', 'RETRYING', 'FAILED'];

async function compare(lives: RandomLives, { readModel }: SummedHistory, when: string, isUpgraded = false): Promise<void> {
  const search = async (filter: object) =>
    answered(await readModel.search('runs', { filter: { ...filter, isOpen: true }, page: { limit: COMMANDS } })).items;
  const runs = (await search({})).flatMap((item) => {
    const key = counterOfKey(BigInt(item.processInstanceKey));
    const answer = lives.ask('RUN', 'GET', key, { processInstanceKey: key });
    if (answer?.valueType === 'RUN' && answer.recordType === 'EVENT') return [{ key, item, view: answer.value.view }];
    expect(lives.engines[0]?.state.elements.get(key)?.state, answer?.rejectionReason).toBe('TERMINATING');
    return [];
  });
  expect(
    runs.map(({ key, item }) => `${key} ${item.state} ${item.attempt}`),
    when,
  ).toEqual(runs.map(({ key, view }) => `${key} ${view.state} ${view.attempt}`));
  // A backoff from before the upgrade has no time in the history.
  for (const { key, item, view } of isUpgraded ? [] : runs) {
    const isDue = view.state === 'DELAYED' || view.state === 'RETRYING';
    expect(item.dueDate, `${when}: ${key} is ${view.state}`).toBe(isDue ? new Date(view.dueAt).toISOString() : null);
  }
  const keysIn = (state: RunState) => runs.filter(({ view }) => view.state === state).map(({ item }) => item.processInstanceKey);
  for (const state of OPEN_STATES) {
    // With this condition, indexes choose the candidates.
    const found = await search({ state, nextKey: { $exists: false } });
    expect(
      found.map(({ processInstanceKey }) => processInstanceKey),
      `${when}: ${state}`,
    ).toEqual(expect.arrayContaining(keysIn(state)));
  }
}

test.each(SEEDS)('seed %i: the history has the states of the engine, from the log, over an upgrade and from a snapshot', async (seed) => {
  const [lives, history] = [new RandomLives(seed, true), await SummedHistory.open()];
  const { state } = lives.engines[0] as Engine;
  const upgradeAt = seed % 3 === 0 ? 6 * Math.ceil(COMMANDS / 18) : 0;
  // The cluster has begun at the highest level.
  lives.records.length = 0;
  lives.begin();
  for (let count = 1; count <= COMMANDS; count++) {
    lives.playCommand();
    if (count % 6 !== 0) continue;
    await history.write(lives.records.splice(0).flatMap(({ partitionId, record }) => (partitionId === 1 ? [record] : [])));
    if (count < upgradeAt) continue;
    if (count === upgradeAt) await history.upgrade(HAS_RUN_STATES);
    await compare(lives, history, `after command ${count}`, upgradeAt > 0);
    if (count % 60 !== 0) continue;
    const [fresh, moment] = [await SummedHistory.open(), { position: 1, timestampMs: lives.nowMs }];
    await fresh.write([...definitionRecords(state, moment), ...instanceRecords(state, moment)], 'end');
    await compare(lives, fresh, `from the snapshot after command ${count}`);
  }
});

test.each(SEEDS)('seed %i: a canceled run has the attempt of its last lease', async (seed) => {
  const [lives, history] = [new RandomLives(seed, true), await SummedHistory.open()];
  const { state } = lives.engines[0] as Engine;
  const leased = new Map<number, number>();
  lives.records.length = 0;
  lives.begin();
  for (let count = 1; count <= 5 * COMMANDS; count++) {
    const from = lives.records.length;
    lives.playCommand();
    for (const { partitionId, record } of lives.records.slice(from))
      if (partitionId === 1 && record.valueType === 'JOB_BATCH' && record.intent === 'ACTIVATED')
        for (const key of record.value.jobKeys) leased.set(key, state.jobs.get(key)?.value.attempt ?? Number.NaN);
    if (count % 6 === 0)
      await history.write(lives.records.splice(0).flatMap(({ partitionId, record }) => (partitionId === 1 ? [record] : [])));
  }
  // A run that has moved goes on elsewhere.
  const filter = { state: 'CANCELED', nextKey: { $exists: false } } as const;
  const { items } = answered(await history.readModel.search('runs', { filter, page: { limit: COMMANDS } }));
  expect(items.length).toBeGreaterThan(0);
  expect(items.map(({ jobKey, attempt }) => `${jobKey} ${attempt}`)).toEqual(
    items.map(({ jobKey }) => `${jobKey} ${leased.get(counterOfKey(BigInt(jobKey ?? 0))) ?? 1}`),
  );
});
