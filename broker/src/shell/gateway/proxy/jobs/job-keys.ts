/** Gives encoded jobs the definition keys of the fleet. Their variables are never parsed. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { ActivatedJob } from '@millrace/proto/gateway';
import { counterOfKey, partitionOfKey, wireKey } from '../../../../core/protocol/key.ts';
import type { FeedJob } from '../../../../gen/proto/millrace/fleet/v1/job_feed.ts';
import type { DefinitionKeys } from '../../fleet/definition-keys.ts';
import { withFormKey } from '../../service/jobs/user-task-properties.ts';

/** The field `processDefinitionKey` of `ActivatedJob`. */
const DEFINITION_KEY_FIELD = 6;
/** The encoded field of the last job. Most jobs in a row have the same definition. */
let last = { key: -1n, field: new Uint8Array() };
/** Headers are JSON text, and the header `linkedResources` is JSON text in it. */
const LINKS = Buffer.from('"linkedResources":"[{\\"resourceKey\\"');
const LINKED_KEY = /(?<=[[,]\{"resourceKey":")\d{1,19}(?=")/g;

export function withFleetKeys({ job, definitionKey, formKey }: FeedJob, keys: Pick<DefinitionKeys, 'toFleet'>): Buffer {
  const processDefinitionKey = keys.toFleet(definitionKey);
  const fleetFormKey = formKey === 0n ? 0n : keys.toFleet(formKey);
  const hasLinks = job.includes(LINKS);
  if (fleetFormKey !== formKey || hasLinks) {
    const decoded = ActivatedJob.decode(job);
    const withForm = fleetFormKey === formKey ? decoded : withFormKey(decoded, fleetFormKey);
    const customHeaders = hasLinks ? withFleetLinks(withForm.customHeaders, processDefinitionKey) : withForm.customHeaders;
    return Buffer.from(ActivatedJob.encode({ ...withForm, customHeaders, processDefinitionKey }).finish());
  }
  if (processDefinitionKey === definitionKey) return job;
  if (last.key !== processDefinitionKey) {
    const field = new BinaryWriter().tag(DEFINITION_KEY_FIELD, WireType.Varint).int64(processDefinitionKey).finish();
    last = { key: processDefinitionKey, field };
  }
  // Of a field that occurs twice, protobuf takes the last one.
  return Buffer.concat([job, last.field]);
}

/** A job that has moved still names its files by the keys of the cluster that created it. The counters are the same in all. */
function withFleetLinks(customHeaders: string, processDefinitionKey: bigint): string {
  const headers = JSON.parse(customHeaders) as Record<string, string>;
  const fleetKey = (key: string): string => String(wireKey(partitionOfKey(processDefinitionKey), counterOfKey(BigInt(key))));
  const linkedResources = headers.linkedResources?.replace(LINKED_KEY, fleetKey);
  return JSON.stringify({ ...headers, linkedResources });
}
