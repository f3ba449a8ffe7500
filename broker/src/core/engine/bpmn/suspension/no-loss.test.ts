/** A suspension loses no message or signal: not when its receiver ends first, and not when the queue is full. */
import { describe, expect, test } from 'vitest';
import { eventSubProcess, file, message, path, referring, serviceTask, tag } from '../../../model/testing/bpmn-xml.ts';
import { partitionOfMessage } from '../../../protocol/partition-of-message.ts';
import type { AnyCommand, AnyRecord } from '../../../protocol/record.ts';
import { ControlledCluster } from '../../testing/suspension.suite.ts';
import { DEFERRED_EVENTS_MAX } from './deferral.ts';

const beside = { isInterrupting: 'false' };
/** The process ends with its job. Until then it handles messages and signals. */
const MODEL = file(
  [
    tag('bpmn:startEvent', { id: 'start' }),
    serviceTask('work'),
    path('start', 'work'),
    eventSubProcess('onMessage', referring('message', 'm'), beside),
    eventSubProcess('onSignal', referring('signal', 's'), beside),
  ],
  message('m', 'paid', '="k"'),
  tag('bpmn:signal', { id: 's', name: 'go' }),
);

function publish(cluster: ControlledCluster, timeToLive = 0, correlationKey = 'k'): AnyRecord | undefined {
  const at = partitionOfMessage(correlationKey, cluster.engines.length);
  return cluster.ask('MESSAGE', 'PUBLISH', -1, { name: 'paid', correlationKey, timeToLive, variables: '{"n":1}' }, at);
}

/** The instance of each run of an event sub-process. */
function handlers(cluster: ControlledCluster, elementId = 'onMessage'): readonly number[] {
  return cluster.records.flatMap(({ record: { valueType, intent, value } }) =>
    valueType === 'PROCESS_INSTANCE' && intent === 'ELEMENT_COMPLETED' && value.elementId === elementId ? [value.processInstanceKey] : [],
  );
}

describe.each([1, 3])('a held message whose receiver ends first, with %i partitions', (partitions) => {
  /** The instance is on another partition than the message, if there is one. Its completion is held. */
  function ending(files = [MODEL]) {
    const cluster = new ControlledCluster(files, partitions);
    expect(partitionOfMessage('k', 3)).not.toBe(1);
    const instance = cluster.create();
    const job = cluster.take('work');
    cluster.suspend(instance);
    cluster.ask('JOB', 'COMPLETE', job);
    return { cluster, instance };
  }

  test('goes to an instance that waits, however short its time to live', () => {
    const { cluster, instance } = ending();
    const next = cluster.create();
    publish(cluster);
    cluster.pass(60);
    expect(handlers(cluster)).toEqual([]);
    cluster.resume(instance);
    expect([handlers(cluster), cluster.values('n')]).toEqual([[next], ['1']]);
  });

  test.each([
    [8, 1],
    [11, 0],
  ])('has its 10 s to live after the resume: an instance that starts %i s later gets %i', (seconds, count) => {
    const { cluster, instance } = ending();
    publish(cluster, 10_000);
    cluster.pass(60);
    cluster.resume(instance);
    cluster.pass(seconds);
    cluster.create();
    expect(handlers(cluster)).toHaveLength(count);
  });

  test('does not reach another process twice', () => {
    const { cluster, instance } = ending([MODEL, MODEL.replace('id="process"', 'id="audit"')]);
    const [audit, next] = [cluster.create('audit'), cluster.create()];
    publish(cluster, 60_000);
    cluster.resume(instance);
    expect(handlers(cluster)).toEqual([audit, next]);
  });

  test('comes back from a cancelled instance, and leaves no row', () => {
    const { cluster, instance } = ending();
    publish(cluster, 60_000);
    cluster.ask('PROCESS_INSTANCE', 'CANCEL', instance);
    cluster.pass(1);
    const next = cluster.create();
    expect([handlers(cluster), cluster.engines[0]?.state.suspensions.isUsed]).toEqual([[next], false]);
  });
});

describe('a full queue', () => {
  const broadcast = (cluster: ControlledCluster, partitionId: number, signalName = 'go'): AnyRecord | undefined =>
    cluster.ask('SIGNAL', 'BROADCAST', -1, { signalName }, partitionId);

  test('keeps each accepted signal, and all partitions refuse further ones until there is room', () => {
    let losesReports = true;
    const delivery = ({ valueType }: AnyCommand) => (valueType === 'FULL_QUEUE' && losesReports ? 'is lost' : 'arrives');
    const cluster = new ControlledCluster([MODEL], 2, delivery);
    const instance = cluster.create();
    cluster.suspend(instance);
    for (let n = 0; n < DEFERRED_EVENTS_MAX; n++) broadcast(cluster, 2);
    losesReports = false;
    expect(broadcast(cluster, 2)?.intent).toBe('BROADCASTED');
    cluster.pass(5);
    for (const id of [1, 2]) expect(broadcast(cluster, id)?.rejectionReason).toMatch(/'go'.* instance 2251799813685\d+ .*resume or cancel/);
    expect(broadcast(cluster, 2, 'other')?.intent).toBe('BROADCASTED');
    cluster.resume(instance);
    cluster.pass(12);
    expect(handlers(cluster, 'onSignal')).toHaveLength(DEFERRED_EVENTS_MAX + 1);
    expect([1, 2].map((id) => broadcast(cluster, id)?.intent)).toEqual(['BROADCASTED', 'BROADCASTED']);
    expect(cluster.engines.map(({ state }) => state.fullQueues.table.size)).toEqual([0, 0]);
  });

  test('refuses messages with its name and key, which would expire behind it', () => {
    const cluster = new ControlledCluster([MODEL], 3);
    const instance = cluster.create();
    cluster.suspend(instance);
    for (let n = 0; n < DEFERRED_EVENTS_MAX; n++) publish(cluster);
    const correlated = cluster.ask(
      'MESSAGE_CORRELATION',
      'CORRELATE',
      -1,
      { name: 'paid', correlationKey: 'k' },
      partitionOfMessage('k', 3),
    );
    expect([publish(cluster)?.rejectionType, correlated?.rejectionType]).toEqual(['INVALID_STATE', 'INVALID_STATE']);
    expect(publish(cluster, 0, 'other')?.intent).toBe('PUBLISHED');
    cluster.resume(instance);
    cluster.pass(12);
    expect(publish(cluster)?.intent).toBe('PUBLISHED');
    expect(handlers(cluster)).toHaveLength(DEFERRED_EVENTS_MAX + 1);
  });
});
