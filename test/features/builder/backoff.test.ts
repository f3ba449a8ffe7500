/** The attempts and the stored backoff of a task, from the builder or a diagram to the waits of the engine. */
import { defineProcess } from '@millrace/bpmn';
import { expect, test } from 'vitest';
import { ControlledCluster } from '../../../broker/src/core/engine/testing/suspension.suite.ts';

const xmlOf = (options: object): Promise<string> => defineProcess('process', {}, (flow) => flow.serviceTask('work', options)).toXml();
const xml = await xmlOf({ attempts: 7, backoff: { from: '4s', to: '1m' } });

/** Fails the next job as a worker of Zeebe does, and returns its wait in milliseconds. */
function fail(cluster: ControlledCluster, { lostRetries = 1, retryBackoff = 0 } = {}): number {
  const [job] = cluster.activate('work', { maxJobsToActivate: 1 });
  const answer = cluster.ask('JOB', 'FAIL', job?.key ?? -1, { retries: (job?.retries ?? 0) - lostRetries, retryBackoff });
  if (answer?.recordType !== 'EVENT' || answer.valueType !== 'JOB') throw new Error('Expected a job to fail, but there was none');
  return Math.max(0, answer.value.recurringTime - answer.timestampMs);
}

function started(instances = 1): ControlledCluster {
  const cluster = new ControlledCluster([xml]);
  for (let index = 0; index < instances; index++) cluster.create();
  return cluster;
}

test('the waits double within their bounds, differ among jobs, and end in an incident', () => {
  const cluster = started(20);
  const boundsInSeconds = [
    [4, 5],
    [6, 10],
    [12, 20],
    [24, 40],
    [45, 60],
    [45, 60],
  ] as const;
  for (const [shortest, longest] of boundsInSeconds) {
    const waits = Array.from({ length: 20 }, () => fail(cluster) / 1_000);
    expect(waits.filter((wait) => wait < shortest || wait > longest)).toEqual([]);
    expect(new Set(waits).size).toBeGreaterThan(10);
    expect(cluster.activate('work')).toEqual([]);
    cluster.pass(longest);
  }
  expect(fail(cluster)).toBe(0);
  expect(cluster.engines[0]?.state.incidents.table.size).toBe(1);
});

test('a failure may ask for a longer wait but not for a shorter one, and one that uses no retry gets what it asks for', () => {
  expect(fail(started(), { retryBackoff: 90_000 })).toBe(90_000);
  expect(fail(started(), { retryBackoff: 10 })).toBeGreaterThanOrEqual(4_000);
  expect(fail(started(), { retryBackoff: 10, lostRetries: 0 })).toBe(10);
});

test('only a worker with fenced attempts is told of the backoff', () => {
  const headers = [{ lostLeasesMax: 0 }, {}].map((rules) => started().activate('work', rules)[0]?.customHeaders);
  expect(headers).toEqual([{ 'millrace:backoff': '4000-60000' }, {}]);
});

test.each([
  ['from="1s" to="PT1M"', "'from' is an ISO 8601 duration such as 'PT30S' or 'P1D', but it is '1s'"],
  ['from="PT1S"', "'to' is an ISO 8601 duration"],
  ['from="PT1S" to="P1M"', "but it is 'P1M'"],
  ['from="PT0S" to="PT1M"', 'from 1 ms to 365 days'],
  ['from="PT1S" to="P366D"', 'from 1 ms to 365 days'],
  ['from="PT2M" to="PT1M"', "'to' is at least its 'from'"],
])('a diagram with the backoff %s is refused', (attributes, problem) => {
  expect(() => new ControlledCluster([xml.replace('from="PT4S" to="PT1M"', attributes)])).toThrow(problem);
});

test.each([
  { attempts: 0 },
  { attempts: 2, retries: 2 },
  { backoff: '1s' },
  { backoff: { from: '1s' } },
  { backoff: { from: '0s', to: '1s' } },
  { backoff: { from: '2s', to: '1s' } },
  { backoff: { from: '1s', to: '366d' } },
  { backoff: { from: '1s', to: '1h', factor: 3 } },
])('the builder refuses %j', (options) => {
  expect(() => xmlOf(options)).toThrow(/^Expected .*(attempts|backoff).* of 'work'/);
});
