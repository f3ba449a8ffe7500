/** Tests the keys of linked files in the jobs that a proxy passes on. */
import { ActivatedJob } from '@millrace/proto/gateway';
import { expect, test } from 'vitest';
import { partitionNumber, wireKey } from '../../../../core/protocol/key.ts';
import { FeedJob } from '../../../../gen/proto/millrace/fleet/v1/job_feed.ts';
import { definitionKeysOf } from '../../fleet/definition-keys.ts';
import { withFleetKeys } from './job-keys.ts';

const keyIn = (clusterId: number, counter: number): bigint => wireKey(partitionNumber(clusterId, 1), counter);

function headersOf(clusterId: number): string {
  const links = [7, 8].map((counter) => ({ resourceKey: String(keyIn(clusterId, counter)), resourceType: 'RPA', linkName: 'script' }));
  return JSON.stringify({ note: String(keyIn(1, 7)), linkedResources: JSON.stringify(links) });
}

test('a job names its linked files by the keys of the fleet', () => {
  const definitionKey = keyIn(1, 3);
  const fields = { processDefinitionKey: definitionKey, customHeaders: headersOf(1), variables: headersOf(1) };
  const job = Buffer.from(ActivatedJob.encode(ActivatedJob.fromPartial(fields)).finish());
  const passed = withFleetKeys({ ...FeedJob.fromPartial({ definitionKey }), job }, definitionKeysOf(1, 0));
  expect(ActivatedJob.decode(passed)).toMatchObject({ ...fields, processDefinitionKey: keyIn(0, 3), customHeaders: headersOf(0) });
});
