/** The first step on old data raises its level, and no key that a former leader may have answered is used again. */
import { expect, test } from 'vitest';
import { featureLevels, LEVELS } from '../../protocol/levels.ts';
import type { AnyCommand, AnyRecord } from '../../protocol/record.ts';
import { type ValueTypeName, valueTypes } from '../../protocol/value-types.ts';
import { Engine } from '../engine.ts';
import { EngineCluster } from '../testing/engine-cluster.suite.ts';
import { SKIPPED_KEYS } from './raise-old-data.ts';

const OLD = featureLevels({ min: 2, max: 2 });

function commandOf(valueType: ValueTypeName, intent: string, value: object): AnyRecord {
  const record = { position: 100, sourcePosition: -1, timestampMs: 1, operationReference: -1, requestId: 0, recordType: 'COMMAND' };
  return { ...record, valueType, intent, key: -1, value: valueTypes[valueType].codec.complete(value) } as AnyRecord;
}

function upgraded(old: Engine | undefined): Engine {
  if (old === undefined) throw new Error('Expected an engine');
  return new Engine({ ...old.config, levels: LEVELS });
}

const create = (bpmnProcessId = 'service-task'): AnyRecord => commandOf('PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId });

/** An engine of this build that has replayed the log of a partition. */
function reopened({ engines, records }: EngineCluster, id = 1): Engine {
  const engine = upgraded(engines[id - 1]);
  for (const { partitionId, record } of records) if (partitionId === id) engine.replay(record);
  return engine;
}

function oldCluster(): EngineCluster {
  const cluster = new EngineCluster(1, undefined, OLD);
  cluster.deploy('service-task');
  return cluster;
}

test.each([
  ['is accepted', 'service-task', 'EVENT'],
  ['is rejected', 'missing', 'COMMAND_REJECTION'],
])('an inherited command that %s raises the level and skips keys, also in a replay', (_outcome, processId, lastType) => {
  const old = oldCluster();
  const [leader, follower] = [reopened(old), reopened(old)];
  const { lastKey } = leader.state.partition;
  const { records } = leader.process(create(processId), true);
  expect(records[0]).toMatchObject({ intent: 'CONFIGURED', sourcePosition: 100, value: { level: LEVELS.min } });
  expect(records.at(-1)?.recordType).toBe(lastType);
  for (const record of records) follower.replay(record);
  for (const engine of [leader, follower]) {
    const keys = engine.process(create(), true).records.flatMap(({ valueType, key }) => (valueType === 'JOB' ? key : []));
    expect(keys.map((key) => Math.floor((key - lastKey) / SKIPPED_KEYS))).toEqual([1]);
  }
});

test('a command that no other leader has seen skips no key', () => {
  const engine = reopened(oldCluster());
  engine.process(create());
  expect([engine.state.partition.level, engine.state.partition.lastKey < 100]).toEqual([LEVELS.min, true]);
});

test.each(['CONFIGURE', 'RAISE_LEVEL'])('commands behind an inherited %s keep the keys that they were answered with', (intent) => {
  const [former, next] = [false, true].map((isInherited) => {
    const engine = reopened(oldCluster());
    return [commandOf('PARTITION', intent, { level: LEVELS.min }), create()].flatMap((one) => engine.process(one, isInherited).records);
  });
  expect(next).toEqual(former);
});

test('a read leaves the level as it is', () => {
  const engine = reopened(oldCluster());
  engine.read(commandOf('RUN', 'GET', {}));
  expect(engine.state.partition.level).toBe(2);
});

test('a deployment that has reached another partition under its former keys works on both', () => {
  const cluster = new EngineCluster(2, undefined, OLD);
  cluster.deploy('service-task');
  const deployed = cluster.records.find(({ record }) => record.valueType === 'PROCESS')?.record;
  if (deployed?.valueType !== 'PROCESS') throw new Error('Expected a deployed process');
  // Partition 1 has lost the events.
  const [first, second] = [upgraded(cluster.engines[0]), reopened(cluster, 2)];
  const { effects } = first.process(commandOf('DEPLOYMENT', 'CREATE', { resources: [deployed.value] }), true);
  const sent = effects.flatMap((effect): AnyCommand[] => (effect.kind === 'send' ? [effect.command] : []));
  for (const command of sent) second.process({ ...create(), ...command });
  const definitions = [first, second].map((engine) => engine.process(create()).records.find(({ valueType }) => valueType === 'JOB')?.value);
  const processDefinitionKey = first.state.definitions.latest('<default>', 'service-task')?.value.processDefinitionKey;
  expect(processDefinitionKey).toBeGreaterThan(SKIPPED_KEYS);
  expect(definitions).toMatchObject([{ processDefinitionKey }, { processDefinitionKey }]);
});
