/** Random commands for the tests of the history: on a random model, or on user tasks in nested calls. */
import { DeployResourceRequest, type DeployResourceResponse } from '@millrace/proto/gateway';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { recordJson } from '../../../broker/src/core/protocol/record-json.ts';
import { createSeededRandom } from '../../../broker/src/shell/platform/random.ts';
import { ask } from '../../conformance/runner/gateway.ts';
import type { LogRecord } from '../../conformance/runner/record.ts';
import { type LocalBroker, openLocalBroker } from '../../scenarios/driver/local-broker.ts';
import { noLiveKeys, observe } from '../../simulation/fuzz/live-keys.ts';
import { create, type Play, randomCommand } from '../../simulation/fuzz/random-command.ts';
import { randomModel } from '../../simulation/fuzz/random-model.ts';
import { taskCommand, taskModels } from './task-play.ts';

export type PlayKind = 'tasks' | 'random';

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

export async function openPlay(kind: PlayKind, seed: number): Promise<Play> {
  const parts = { random: createSeededRandom(seed), broker: openLocalBroker({ seed }), live: noLiveKeys() };
  for (let left = DRAWS_MAX; left > 0; left--) {
    const drawn = randomModel(parts.random, 20);
    const model = kind === 'tasks' ? { ...drawn, processIds: ['outer'], elementIds: ['work1', 'work2', 'wait1', 'wait2'] } : drawn;
    const definitionKeys = await deploy(parts.broker, kind === 'tasks' ? taskModels : [model.xml, `${model.xml}\n`]);
    if (definitionKeys.length > 0) return { ...parts, model, definitionKeys };
  }
  throw new Error(`Expected to draw a model that can be deployed within ${DRAWS_MAX} tries`);
}

/** Runs one command, and returns the records since the last one. */
export async function playCommand(play: Play, kind: PlayKind): Promise<readonly AnyRecord[]> {
  const { broker, live } = play;
  const command = live.roots.size === 0 ? create(play) : kind === 'tasks' ? taskCommand(play) : randomCommand(play);
  // A command on a user task is answered when its listeners are, so nobody waits for answers.
  void command.run();
  await broker.wait(0);
  const records = broker.partitions.flatMap((partition) => partition.take());
  observe(
    live,
    records.map((record) => JSON.parse(recordJson(record, origin)) as LogRecord),
  );
  return records;
}
