/** The table of run ids, and the migration of the messages in which old releases have held ids. */
import { describe, expect, test } from 'vitest';
import { Engine } from '../../../broker/src/core/engine/engine.ts';
import { searchRoutingKeysOfOthers } from '../../../broker/src/core/engine/fleet/foreign-routing-keys.ts';
import { answeredRun } from '../../../broker/src/core/engine/runs/lasting-requests.ts';
import { MIGRATED_AT_ONCE_MAX } from '../../../broker/src/core/engine/runs/reservations.ts';
import { ROUTING_SETTLE_MS } from '../../../broker/src/core/engine/state/routing.ts';
import { instanceRecords, rowRecords } from '../../../broker/src/core/engine/state/state-records.ts';
import { EngineCluster } from '../../../broker/src/core/engine/testing/engine-cluster.suite.ts';
import { MovingFleet } from '../../../broker/src/core/engine/testing/moving-fleet.suite.ts';
import { BatchWriter } from '../../../broker/src/core/protocol/batch-codec.ts';
import { expandRecord } from '../../../broker/src/core/protocol/expand-record.ts';
import { jobResource, SEQUENCE_PREFIX } from '../../../broker/src/core/protocol/job-definition.ts';
import { counterOfKey, partitionOfKey } from '../../../broker/src/core/protocol/key.ts';
import { messageOfReservation } from '../../../broker/src/core/protocol/legacy-reservations.ts';
import { partitionOfMessage } from '../../../broker/src/core/protocol/partition-of-message.ts';
import type { AnyCommand, AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { hashOf, ownerOf, type RoutingKeyHolders } from '../../../broker/src/core/protocol/routing-key-owner.ts';
import { type ValueTypeName, valueTypes } from '../../../broker/src/core/protocol/value-types.ts';
import { type JobOptions, jobOptions } from '../../../broker/src/core/protocol/values/job-options.ts';
import { recordSelection } from '../../../broker/src/shell/downstream/exporters/exported-records.ts';
import { PagedEngine } from '../../scenarios/driver/paged-engine.ts';

const HOUR_SECONDS = 3_600;
const MOMENT = { position: 1, timestampMs: 1 };

interface Run {
  readonly runKey: bigint;
  readonly isRepeated: boolean;
}

const idsOf = (length: number): string[] => Array.from({ length }, (_, n) => `id-${n}`);
const repeatsOf = (runs: readonly Run[]): Run[] => runs.map((run) => ({ ...run, isRepeated: true }));

function creation(businessId: string, options: Partial<JobOptions> = {}, requestId = ''): object {
  return { bpmnProcessId: 'job.mail', businessId, requestId, enqueued: jobOptions.complete({ idScope: 'job.mail', ...options }) };
}

function runOf(answer: AnyRecord | undefined, partition: number): Run {
  if (answer?.valueType !== 'PROCESS_INSTANCE_CREATION' || answer.recordType !== 'EVENT') throw new Error(answer?.rejectionReason);
  const { runKey, isRepeated } = answeredRun(answer, partition);
  return { runKey, isRepeated };
}

class Partitions extends EngineCluster {
  routedCount: number;
  #paged: PagedEngine[] = [];

  constructor(count: number, delivery?: ConstructorParameters<typeof EngineCluster>[1]) {
    super(count, delivery);
    this.routedCount = count;
    const { resourceName, resource } = jobResource('mail');
    this.deployResource(resourceName, resource);
  }

  give(partitionId: number, valueType: ValueTypeName, intent: string, value: object, key = -1): AnyRecord | undefined {
    return this.run(partitionId, { valueType, intent, key, value: valueTypes[valueType].codec.complete(value) } as AnyCommand);
  }

  /** Goes on with the log that an old release would have written, which has reservations as messages. */
  useOldLog(): void {
    const old = this.records.map(({ partitionId, record }) => {
      if (record.valueType === 'PARTITION') return { partitionId, record: { ...record, value: { ...record.value, level: 4 } } };
      return { partitionId, record: record.valueType === 'RUN_ID' ? (expandRecord(record)[0] as AnyRecord) : record };
    });
    this.records.splice(0, old.length, ...old);
    for (const [index, { config }] of this.engines.entries()) this.engines[index] = new Engine(config);
    for (const { partitionId, record } of old) this.engines[partitionId - 1]?.replay(record);
  }

  enqueue(id: string, options: Partial<JobOptions> = {}, requestId = ''): Run {
    const at = partitionOfMessage(id, this.routedCount);
    return runOf(this.give(at, 'PROCESS_INSTANCE_CREATION', 'ENQUEUE', creation(id, options, requestId)), at);
  }

  /** Only the reservation remembers such a run. */
  ended(id: string, options: Partial<JobOptions> = {}, requestId = ''): Run {
    const run = this.enqueue(id, options, requestId);
    this.end(run);
    return run;
  }

  end({ runKey }: Run): void {
    this.give(partitionOfKey(runKey), 'PROCESS_INSTANCE', 'CANCEL', {}, counterOfKey(runKey));
  }

  /** New engines go on with the log alone, and with all rows paged out. */
  kill(): void {
    this.#paged = this.engines.map(({ config }, index) => {
      const paged = new PagedEngine(new Engine(config));
      for (const { partitionId, record } of this.records) {
        if (partitionId !== index + 1) continue;
        if (record.intent === 'MIGRATED') paged.pageOut();
        paged.replay(record);
      }
      paged.engine.process = (command) => paged.process(command);
      this.engines[index] = paged.engine;
      return paged;
    });
    this.pageOut();
  }

  pageOut(): void {
    for (const paged of this.#paged) paged.pageOut();
  }

  get sizes(): { messages: number; rows: number; used: number } {
    const sum = (sizeOf: (state: Engine['state']) => number) => this.engines.reduce((all, { state }) => all + sizeOf(state), 0);
    return {
      messages: sum(({ messages }) => messages.table.size),
      rows: sum(({ runIds }) => runIds.table.size),
      used: sum(({ runIds }) => runIds.use.total),
    };
  }
}

describe('the migration', () => {
  test('goes on after each kill, and gives the same answers meanwhile', () => {
    const cluster = new Partitions(1);
    const ids = idsOf(MIGRATED_AT_ONCE_MAX + 100);
    const first = ids.map((id) => cluster.ended(id, {}, `call\n${id}`));
    const some = <T>(all: readonly T[]): T[] => all.filter((_, index) => index % 70 === 0);
    cluster.pass(5);
    cluster.useOldLog();
    for (const messages of [ids.length, 100, 0]) {
      cluster.kill();
      expect(cluster.sizes).toEqual({ messages, rows: ids.length - messages, used: ids.length });
      expect(some(ids).map((id) => cluster.enqueue(id, {}, `call\n${id}`))).toEqual(some(first));
      expect(some(ids).map((id) => cluster.enqueue(id))).toEqual(repeatsOf(some(first)));
      cluster.pass(1);
    }
    expect(ids.map((id) => cluster.enqueue(id))).toEqual(repeatsOf(first));
    expect(cluster.count('RUN_ID', 'MIGRATED')).toBe(2);
  });

  test('keeps the time that each reservation has left, also of one that changes before its turn', () => {
    const cluster = new Partitions(1);
    const options = { keepIdMs: 2 * HOUR_SECONDS * 1_000 };
    const [early, late, open] = [cluster.ended('early', options), cluster.enqueue('late', options), cluster.enqueue('open', options)];
    const freed = cluster.enqueue('freed', { keepIdMs: 0 });
    cluster.pass(HOUR_SECONDS);
    cluster.useOldLog();
    cluster.kill();
    for (const run of [late, freed]) cluster.end(run);
    expect(cluster.sizes).toEqual({ messages: 2, rows: 1, used: 3 });
    cluster.pass(HOUR_SECONDS - 1);
    expect(['early', 'late', 'open'].map((id) => cluster.enqueue(id))).toEqual(repeatsOf([early, late, open]));
    for (const rows of [2, 1]) {
      cluster.pageOut();
      cluster.pass(HOUR_SECONDS);
      expect(cluster.sizes).toEqual({ messages: 0, rows, used: rows });
    }
    expect(['early', 'late', 'freed', 'open'].map((id) => cluster.enqueue(id).isRepeated)).toEqual([false, false, false, true]);
  });

  test.each([
    ['added', 1, 3],
    ['removed', 2, 1],
  ])('loses no id between the slices of a transfer, when partitions are %s', (_change, before, after) => {
    let isCut = true;
    const cluster = new Partitions(before, ({ intent }) => (isCut && intent === 'TAKE' ? 'is lost' : 'arrives'));
    const ids = idsOf(before * (MIGRATED_AT_ONCE_MAX + 100));
    const first = ids.map((id) => cluster.ended(id));
    cluster.useOldLog();
    if (after > before) cluster.addPartitions(after);
    else cluster.give(1, 'PARTITION_REMOVAL', 'DRAIN', { partitionCount: after });
    cluster.deliver();
    // The first slices were planned over messages. They are repeated when only some of these are left.
    expect([cluster.count('MESSAGE_TRANSFER', 'SENDING') > 0, cluster.count('RUN_ID', 'MIGRATED')]).toEqual([true, 0]);
    for (let id = 1; id <= before; id++) cluster.give(id, 'RUN_ID', 'MIGRATE', {});
    expect(cluster.sizes.rows).toBe(before * MIGRATED_AT_ONCE_MAX);
    isCut = false;
    cluster.kill();
    for (let id = 1; id <= before; id++) cluster.give(id, 'MESSAGE_TRANSFER', 'CONTINUE', {});
    cluster.pass(ROUTING_SETTLE_MS / 1_000 + 60);
    cluster.routedCount = after;
    expect(cluster.sizes).toEqual({ messages: 0, rows: ids.length, used: ids.length });
    expect(ids.map((id) => cluster.enqueue(id))).toEqual(repeatsOf(first));
  });

  test('hides no routing key from the search of a fleet', () => {
    const cluster = new Partitions(1);
    for (const id of idsOf(20)) cluster.ended(id);
    const list = { era: 1, ownerWeights: [], clusters: [0, 1].map((id) => ({ id, state: 'active' })) } as unknown as RoutingKeyHolders;
    const hashes = idsOf(20).flatMap((id) => (ownerOf(list, id) === 0 ? [] : hashOf(id)));
    cluster.useOldLog();
    const search = () => searchRoutingKeysOfOthers((cluster.engines[0] as Engine).state, list, 0);
    const begun = search();
    begun.advance();
    cluster.pass(1);
    expect([cluster.sizes.messages, hashes.length > 0]).toEqual([0, true]);
    for (const one of [begun, search()]) expect(one.advance()?.toSorted()).toEqual(hashes.toSorted());
  });

  test('leaves the messages of users alone, and none of them takes an id from its run', () => {
    const cluster = new Partitions(1);
    const run = cluster.ended('a');
    const message = { name: 'millrace:id:job.mail', messageId: 'id', timeToLive: 60_000 };
    cluster.give(1, 'MESSAGE', 'PUBLISH', { ...message, correlationKey: 'b' });
    cluster.useOldLog();
    cluster.pass(1);
    const answer = cluster.give(1, 'MESSAGE', 'PUBLISH', { ...message, correlationKey: 'a', variables: '{"key":"7"}' });
    expect([answer?.rejectionType, cluster.sizes]).toEqual(['ALREADY_EXISTS', { messages: 1, rows: 1, used: 1 }]);
    expect([cluster.enqueue('a')]).toEqual(repeatsOf([run]));
  });
});

test('exporters get the records and the snapshot of level 4', () => {
  const [released, typed] = [4, 5].map((level) => {
    const cluster = new Partitions(1);
    cluster.ended('kept', {}, 'call\n1');
    cluster.ended('freed', { keepIdMs: 0 });
    cluster.ended('expires', { keepIdMs: 1_000 });
    for (const _ of [1, 2]) cluster.enqueue('replaced', { ifExists: 'REPLACE' });
    cluster.enqueue(`${SEQUENCE_PREFIX}s`, { idScope: SEQUENCE_PREFIX, ifExists: 'AFTER' });
    cluster.pass(2);
    if (level === 4) cluster.useOldLog();
    const batch = new BatchWriter();
    for (const [index, { record }] of cluster.records.entries()) batch.add({ ...record, position: index + 1 }, '');
    const select = recordSelection(
      { spec: { recordTypes: ['event'], valueTypes: ['MESSAGE', 'RUN_ID'] }, brokerVersion: '' },
      {
        partitionId: 1,
        number: 1,
        deploymentPartition: 1,
      },
    );
    const packed = { bytes: batch.take(), start: 0, firstPosition: 1 } as Parameters<typeof select>[0][number];
    const { state } = cluster.engines[0] as Engine;
    const { table } = level === 4 ? state.messages : state.runIds;
    return {
      exported: Array.from(select([packed], false), ({ json }) => json),
      read: cluster.records.flatMap(({ record }) => expandRecord(record)).filter(({ valueType }) => valueType === 'MESSAGE'),
      snapshot: [...instanceRecords(state, MOMENT)].filter(({ valueType }) => valueType === 'MESSAGE'),
      pagedOut: [...table.entries()].flatMap(([key, row]) => [...rowRecords({ table: table.id, key, row }, MOMENT)]),
    };
  });
  expect(typed).toEqual(released);
  expect([typed?.exported.length, typed?.pagedOut.length]).toEqual([11, 3]);
  expect(typed?.exported[0]).toMatch(
    /"name":"millrace:id:job.mail","correlationKey":"kept".*"variables":\{"key":"\d+"\},"messageId":"id".*"processIds":\["call\\n1"\]/,
  );
});

function twoClusters() {
  class Fleet extends MovingFleet {
    override begin(clusterId: number, partitionCount: number): void {
      super.begin(clusterId, partitionCount);
      this.submit(clusterId, 'DEPLOYMENT', 'CREATE', { resources: [jobResource('mail')] });
    }

    enqueue(clusterId: number, value: object): Run {
      return runOf(this.submit(clusterId, 'PROCESS_INSTANCE_CREATION', 'ENQUEUE', value), this.engine(clusterId).config.partition);
    }

    drain(): void {
      this.change({ 0: 'draining' });
      this.submit(0, 'FLEET_DELIVERY', 'MOVE_BUFFER', {});
      this.pass(2);
    }

    get used(): number[] {
      return [0, 1].map((clusterId) => this.engine(clusterId).state.runIds.use.total);
    }
  }

  return new Fleet([1, 1], []);
}

describe('a drain', () => {
  test('moves the reservations with their requests, and the end of a run finds its reservation', () => {
    const fleet = twoClusters();
    const ids = idsOf(6);
    const first = ids.map((id) => fleet.enqueue(0, creation(id, {}, `call\n${id}`)));
    fleet.drain();
    expect([fleet.used, fleet.keysIn('run-ids').length]).toEqual([[0, 6], 6]);
    expect(ids.map((id) => fleet.enqueue(1, creation(id, {}, `call\n${id}`)))).toEqual(first);
    for (const key of fleet.keysIn('jobs')) fleet.to(key, 'JOB', 'COMPLETE');
    fleet.pass(23 * HOUR_SECONDS);
    expect(ids.map((id) => fleet.enqueue(1, creation(id)))).toEqual(repeatsOf(first));
    const { runIds } = fleet.engine(1).state;
    const reservation = runIds.get(runIds.keyOf({ tenantId: '<default>', idScope: 'job.mail', businessId: ids[0] ?? '' }));
    expect(reservation && messageOfReservation(reservation).claim).toBe('THROWN');
    fleet.pass(2 * HOUR_SECONDS);
    expect(fleet.used).toEqual([0, 0]);
    fleet.checkReplay();
  });

  test('tells the reservation of a run that joins its sequence, and holds up no delivery', () => {
    const fleet = twoClusters();
    const value = creation('a', { ifExists: 'AFTER', keepIdMs: 0 });
    const { runKey } = fleet.enqueue(0, value);
    fleet.drain();
    const joined = fleet.enqueue(0, { ...value, claim: 'IF_HELD', era: fleet.list.era });
    fleet.pass(2);
    const { runIds } = fleet.engine(1).state;
    const reservation = runIds.get(runIds.keyOf({ tenantId: '<default>', idScope: 'job.mail', businessId: 'a' }));
    expect([reservation, fleet.keysIn('fleet-deliveries')]).toMatchObject([{ runKey, latestKey: joined.runKey }, []]);
    for (const key of fleet.keysIn('jobs')) fleet.to(key, 'JOB', 'COMPLETE');
    fleet.pass(2);
    expect(fleet.used).toEqual([0, 0]);
  });
});
