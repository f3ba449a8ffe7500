/** A single broker removes partitions, goes on after restarts with its first flags, is restored, and adds them again. */
import { existsSync, readFileSync } from 'node:fs';
import type { Client } from '@millrace/client';
import { expect, test, vi } from 'vitest';
import { collectOutput } from '../cli/output.ts';
import { traceJob } from '../cli/queries/job-trace.ts';
import { removePartitionsCommand } from '../cli/remove-partitions.ts';
import { partitionOfKey } from '../core/protocol/key.ts';
import { partitionFolder } from './data-folder.ts';
import { create, history, SERVICE_TASK, takeJobs, temporaryPlaces, withBroker } from './restore/restore.suite.ts';
import { restore } from './restore/restore.ts';

const place = temporaryPlaces();
const timeout = 240_000;
const soon = <T>(check: () => Promise<T> | T): Promise<T> => vi.waitFor(check, { timeout: 40_000, interval: 100 });
const partitionOf = (key: string): number => partitionOfKey(BigInt(key));
const model = (name: string): URL => new URL(`${name}.bpmn`, SERVICE_TASK);
const IDS = ['a', 'b', 'c', 'd', 'e', 'f'];

async function remove(client: Client, total: number, ...flags: readonly string[]): Promise<string> {
  const lines: string[] = [];
  const options = { isSet: (name: string) => flags.includes(name) } as never;
  const isDone = await collectOutput(lines, () =>
    removePartitionsCommand.run({ client, options, positional: [String(total)], json: false }),
  );
  return [...lines, isDone ? 'succeeds' : 'fails'].join('\n');
}

async function restoredCount(location: string, name: string, to?: number): Promise<number> {
  return (await restore({ locations: [location], mode: 'restore', dataDir: place(name), to })).cuts.length;
}

test.concurrent('partitions are drained, keep their history, are deleted, and come again with new keys', { timeout }, async () => {
  const flags = { dataDir: place('data'), partitions: '3', clock: 'controlled', archive: place('archive') };
  const { oldKeys, beforeMs } = await withBroker(flags, async (client) => {
    await client.deploy([SERVICE_TASK, model('message-catch')]);
    const oldKeys = await Promise.all(IDS.map((id) => create(client, id)));
    const jobs = await takeJobs(client, IDS.length);
    for (const orderId of IDS) await client.createInstance({ processId: 'message-catch', businessId: orderId, variables: { orderId } });
    const beforeMs = Date.now();
    expect(await remove(client, 2, 'dryRun')).toBe('partition 3 would be removed: 4 instances and 0 messages to move\nsucceeds');
    expect(await remove(client, 2)).toMatch(/all work has moved.*repeated requests.*history.*succeeds/s);
    for (const { key } of jobs) await client.completeJob({ jobKey: key });
    expect((await Promise.all(IDS.map((id) => create(client, id)))).map(partitionOf).sort()).toEqual([1, 1, 1, 2, 2, 2]);
    return { oldKeys: oldKeys.filter((key) => partitionOf(key) === 3), beforeMs };
  });
  await withBroker(flags, async (client) => {
    await client.advanceClock({ by: '2h' });
    await soon(async () => expect((await client.partitionRemoval())?.waits).toEqual([expect.stringContaining('--drop-history')]));
    expect(Object.keys(await history(client))).toEqual(expect.arrayContaining(oldKeys));
    await client.takeBackup();
    await remove(client, 2, 'dropHistory');
    await soon(() => expect(existsSync(partitionFolder(flags.dataDir, 3))).toBe(false));
    await expect(client.cancelInstance({ processInstanceKey: oldKeys[0] ?? '' })).rejects.toMatchObject({ code: 'NOT_FOUND' });
    expect(Object.keys(await history(client)).map(partitionOf)).not.toContain(3);
    for (const businessId of IDS)
      await expect(client.createInstance({ processId: 'message-catch', businessId })).rejects.toMatchObject({ code: 'ALREADY_EXISTS' });
    await client.advanceClock({ by: '10m' });
    await client.takeBackup();
  });
  expect(await restoredCount(flags.archive, 'before', beforeMs)).toBe(3);
  expect(await restoredCount(flags.archive, 'after')).toBe(2);
  expect(await restoredCount(flags.dataDir, 'copy')).toBe(2);
  const newKey = await withBroker(flags, async (client, broker) => {
    expect(broker.partitions.map(({ id }) => id)).toEqual([1, 2]);
    await client.advanceClock({ by: '3h' });
    for (const correlationKey of IDS) await client.correlateMessage({ name: 'paid', correlationKey });
    await client.addPartitions({ partitionCount: 3 });
    const key = (await Promise.all(IDS.map((id) => create(client, id)))).find((one) => partitionOf(one) === 3) ?? '0';
    expect(oldKeys.filter((old) => BigInt(old) >= BigInt(key))).toEqual([]);
    await soon(async () => expect((await history(client))[key]).toBe('ACTIVE'));
    await client.takeBackup();
    return key;
  });
  expect(await restoredCount(flags.archive, 'again')).toBe(3);
  await withBroker({ dataDir: place('again'), partitions: '3' }, (client) =>
    soon(async () => expect((await history(client))[newKey]).toBe('ACTIVE')),
  );
});

test.concurrent('an instance that cannot move is named, a removal can be called off, and it ends when the history has expired', {
  timeout,
}, async () => {
  await withBroker({ dataDir: place('blocked'), keep: '0h', clock: 'controlled' }, async (client) => {
    await client.deploy(model('signal-catch'));
    const start = async (): Promise<string> => (await client.createInstance({ processId: 'signal-catch' })).processInstanceKey;
    const key = [await start(), await start()].find((one) => partitionOf(one) === 2);
    for (const correlationKey of IDS) await client.publishMessage({ name: 'paid', correlationKey, timeToLive: '30d' });
    for (const total of [0, 3]) await expect(remove(client, total)).rejects.toThrow('from 1 to 2');
    expect(await remove(client, 1)).toMatch(new RegExp(`instance ${key} cannot move: .*signal.*fails`, 's'));
    await expect(client.addPartitions({ partitionCount: 3 })).rejects.toThrow("'millrace admin remove-partitions 2' calls that off");
    expect(await remove(client, 2)).toContain('no partition is being removed');
    await soon(async () => expect(partitionOf(await start())).toBe(2));
    expect(await remove(client, 1, 'allowSignals')).toMatch(/succeeds$/);
    await client.advanceClock({ by: '2h' });
    await soon(async () => expect(await client.partitionRemoval()).toBeUndefined());
    expect(await client.topology()).toMatchObject({ partitionsCount: 1 });
    await client.cancelInstance({ processInstanceKey: key ?? '' });
  });
});

test.concurrent('a cluster in a fleet is refused', { timeout }, async () => {
  await withBroker({ dataDir: place('fleet'), readModel: 'off' }, async (client, { gatewayAddress }) => {
    await soon(() => client.foundFleet({ clusters: [{ addresses: [gatewayAddress] }] }));
    await expect(remove(client, 1)).rejects.toThrow('millrace clusters drain ID --move');
    expect(await client.partitionRemoval()).toBeUndefined();
  });
});

test.concurrent('old keys can be read and traced, also after two moves and without their histories', { timeout }, async () => {
  await withBroker({ dataDir: place('keys'), partitions: '3', clock: 'controlled' }, async (client, { restAddress }) => {
    const read = async (path: string) => (await fetch(`http://${restAddress}/v2/${path}`)).json() as Promise<Record<string, string>>;
    const trace = async (key: string): Promise<string> => {
      const lines: string[] = [];
      await collectOutput(lines, () => traceJob({ client, options: undefined as never, positional: [key], json: false }));
      return lines.join('\n');
    };
    const content = readFileSync(model('user-task-native-plain'), 'utf8').replace(/>PT\w+</, '>P1Y<');
    await client.deploy([SERVICE_TASK, { name: 'task.bpmn', content }]);
    for (let count = 0; count < 24; count++) await client.createInstance({ processId: 'user-task-native-plain' });
    for (const id of IDS) await create(client, id);
    const job = (await takeJobs(client, IDS.length)).find(({ key }) => partitionOf(key) === 3)?.key ?? '';
    const tasks = await soon(async () => {
      const all = [];
      for await (const task of client.userTasks.search({})) all.push(task);
      expect(all).toHaveLength(24);
      return all;
    });
    const allAreOpen = async (): Promise<void> => {
      for (const { userTaskKey, processInstanceKey } of tasks) {
        const [task, instance] = [await read(`user-tasks/${userTaskKey}`), await read(`process-instances/${processInstanceKey}`)];
        expect([task['state'], instance['state'], task['processInstanceKey']]).toEqual([
          'CREATED',
          'ACTIVE',
          instance['processInstanceKey'],
        ]);
      }
    };

    await remove(client, 2, 'dropHistory');
    await client.completeJob({ jobKey: job });
    await soon(async () => expect(await trace(job)).toMatch(/From here on.*reported success.*no longer here/s));
    await soon(async () => expect(await trace(/trace-job (\d+)/.exec(await trace(job))?.[1] ?? '')).toContain('done'));
    await soon(allAreOpen);
    for (const total of [2, 1]) {
      await remove(client, total, 'dropHistory');
      await client.advanceClock({ by: '2h' });
      await soon(async () => expect(await client.partitionRemoval()).toBeUndefined());
    }
    await soon(allAreOpen);
    await expect(trace(job)).rejects.toThrow('its partition or cluster was removed');
    expect(await read(`user-tasks/${tasks[0]?.processInstanceKey}`)).toMatchObject({ status: 404 });
  });
});

test.concurrent('a removal that waits for a worker says so', { timeout }, async () => {
  await withBroker({ dataDir: place('busy'), readModel: 'off' }, async (client) => {
    await client.deploy(SERVICE_TASK);
    await client.setJobLimit({ type: 'work', concurrency: 2 });
    for (const id of ['a', 'b']) await create(client, id);
    const jobs = await takeJobs(client, 2);
    const lines: string[] = [];
    const options = { isSet: () => false } as never;
    const ended = collectOutput(lines, () => removePartitionsCommand.run({ client, options, positional: ['1'], json: false }));
    await soon(() => expect(lines.join()).toContain('whose concurrency is limited'));
    for (const { key } of jobs) await client.completeJob({ jobKey: key });
    expect(await ended).toBe(true);
  });
});
