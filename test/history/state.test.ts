/**
 * After any commands, the history says what the state of the engine says: with random models, and with user tasks
 * in nested calls that are corrected, denied and migrated.
 *
 * SEEDS=n runs n seeds, FROM=n starts at another one.
 */
import { DeployResourceRequest, type DeployResourceResponse } from '@millrace/proto/gateway';
import { expect, test } from 'vitest';
import { BatchWriter } from '../../broker/src/core/protocol/batch-codec.ts';
import type { AnyRecord } from '../../broker/src/core/protocol/record.ts';
import { recordJson } from '../../broker/src/core/protocol/record-json.ts';
import { SqlDatabase } from '../../broker/src/shell/downstream/read-model/database.ts';
import { ReadModelWriter } from '../../broker/src/shell/downstream/read-model/read-model-writer.ts';
import { createSeededRandom } from '../../broker/src/shell/platform/random.ts';
import { ask } from '../conformance/runner/gateway.ts';
import type { LogRecord } from '../conformance/runner/record.ts';
import { chance } from '../fuzz/choice.ts';
import { noLiveKeys, observe } from '../fuzz/live-keys.ts';
import { create, type Play, randomCommand } from '../fuzz/random-command.ts';
import { randomModel } from '../fuzz/random-model.ts';
import type { Tamper } from '../scenarios/driver/checked-engine.ts';
import { type LocalBroker, openLocalBroker } from '../scenarios/driver/local-broker.ts';
import { directReadModel } from './direct-read-model.ts';
import { factsOfHistory, factsOfState } from './state-comparison.ts';
import { taskCommand, taskModels } from './task-play.ts';

const { SEEDS = '2', FROM = '1' } = process.env;
const seeds = Array.from({ length: Number(SEEDS) }, (_, index) => Number(FROM) + index);
/** Seeds that once failed: a job that fails after its uncaught error was resolved; a message that arrives at once. */
const KEPT = [22, 52];
const COMMANDS = { tasks: 100, random: 40 };
/** Models drawn until one can be deployed. */
const DRAWS_MAX = 20;
const origin = { partition: 1, deploymentPartition: 1, partitionId: 1, brokerVersion: 'test' };

async function deploy(broker: LocalBroker, files: readonly string[]): Promise<readonly bigint[]> {
  const keys: bigint[] = [];
  for (const xml of files) {
    const request = DeployResourceRequest.fromPartial({ resources: [{ name: 'a.bpmn', content: Buffer.from(xml) }] });
    const { answer } = await broker.answered(ask<DeployResourceResponse>((...rest) => broker.client.deployResource(request, ...rest)));
    keys.push(...(answer?.deployments ?? []).flatMap(({ process }) => process?.processDefinitionKey ?? []));
  }
  return keys;
}

async function openPlay(kind: keyof typeof COMMANDS, seed: number): Promise<Play> {
  const parts = { random: createSeededRandom(seed), broker: openLocalBroker({ seed }), live: noLiveKeys() };
  for (let left = DRAWS_MAX; left > 0; left--) {
    const drawn = randomModel(parts.random, 20);
    const model = kind === 'tasks' ? { ...drawn, processIds: ['outer'], elementIds: ['work1', 'work2', 'wait1', 'wait2'] } : drawn;
    const definitionKeys = await deploy(parts.broker, kind === 'tasks' ? taskModels : [model.xml, `${model.xml}\n`]);
    if (definitionKeys.length > 0) return { ...parts, model, definitionKeys };
  }
  throw new Error(`Expected to draw a model that can be deployed within ${DRAWS_MAX} tries`);
}

/** Returns the first differences. `tamper` changes what the history gets. */
async function differencesOf(kind: keyof typeof COMMANDS, seed: number, tamper: Tamper = (record) => record): Promise<readonly string[]> {
  const play = await openPlay(kind, seed);
  const { broker, live, random } = play;
  const database = new SqlDatabase(':memory:');
  const writer = await ReadModelWriter.open(database, 1);
  const readModel = directReadModel(new Map([[1, database]]));
  let batch = new BatchWriter();
  let differences: readonly string[] = [];
  for (let left = COMMANDS[kind]; left > 0 && differences.length === 0; left--) {
    const command = live.roots.size === 0 ? create(play) : kind === 'tasks' ? taskCommand(play) : randomCommand(play);
    // A command on a user task is answered when its listeners are, so nobody waits for answers.
    void command.run();
    await broker.wait(0);
    const records = broker.partitions.flatMap((partition) => partition.take());
    observe(
      live,
      records.map((record) => JSON.parse(recordJson(record, origin)) as LogRecord),
    );
    for (const record of records.flatMap((one) => tamper(one) ?? [])) batch.add(record, '');
    // Rows are changed within their transaction, or in a later one.
    if (left > 1 && chance(random, 0.6)) continue;
    const expected = broker.engines.flatMap(({ engine }) => factsOfState(engine.state));
    const range = { firstPosition: (writer?.position ?? 0) + 1, lastPosition: (writer?.position ?? 0) + 1, term: 1 };
    await writer?.write({ ...range, snapshot: 'no', packed: [{ ...range, bytes: new Uint8Array(batch.take()), start: 0 }] });
    batch = new BatchWriter();
    const found = await factsOfHistory(readModel);
    const only = (who: string, own: readonly string[], others: readonly string[]) =>
      own.filter((one) => !others.includes(one)).map((one) => `${who}: ${one}`);
    differences = [...only('engine', expected, found), ...only('history', found, expected)];
  }
  await database.close();
  return differences;
}

test.each(seeds)('user tasks in nested calls, seed %i', async (seed) => expect(await differencesOf('tasks', seed)).toEqual([]));
test.each([...KEPT, ...seeds])('a random model, seed %i', async (seed) => expect(await differencesOf('random', seed)).toEqual([]));

const changed = (record: AnyRecord, value: object): AnyRecord => ({ ...record, value: { ...record.value, ...value } }) as AnyRecord;

test.each<readonly [string, Tamper]>([
  ['a correction counts at once', (one) => (one.intent === 'CORRECTED' ? { ...one, intent: 'UPDATED' } : one)],
  ['a denial is missed', (one) => (one.intent.endsWith('_DENIED') ? undefined : one)],
  ['a task stays in the old version', (one) => (one.valueType === 'USER_TASK' && one.intent === 'MIGRATED' ? undefined : one)],
  [
    'a date with a zone name is lost',
    (one) => (one.valueType === 'USER_TASK' && one.value.dueDate.includes('[') ? changed(one, { dueDate: '' }) : one),
  ],
  [
    'callers do not know of an incident',
    (one) => (one.valueType === 'INCIDENT' ? changed(one, { elementInstancePath: one.value.elementInstancePath.slice(-1) }) : one),
  ],
])('a planted bug is found: %s', async (_what, tamper) => {
  let differences: readonly string[] = [];
  for (let seed = 1; seed <= 20 && differences.length === 0; seed++) differences = await differencesOf('tasks', seed, tamper);
  expect(differences).not.toEqual([]);
});
