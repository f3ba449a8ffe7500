/**
 * Rewrites the definition keys in an encoded job from those of its cluster to those that the clients of the fleet see. The job's variables
 * are never parsed.
 */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { ActivatedJob } from '@millrace/proto/gateway';
import { withLinksOf } from '../../../../core/protocol/header-keys.ts';
import { partitionOfKey } from '../../../../core/protocol/key.ts';
import type { FeedJob } from '../../../../gen/proto/millrace/fleet/v1/job_feed.ts';
import type { DefinitionKeys } from '../../fleet/definition-keys.ts';
import { withFormKey } from '../../service/jobs/user-task-properties.ts';

/** The field `processDefinitionKey` of `ActivatedJob`. */
const DEFINITION_KEY_FIELD = 6;
/** The encoded field of the last job. Most jobs in a row have the same definition. */
let last = { key: -1n, field: new Uint8Array() };
/** Headers are JSON text, and the header `linkedResources` is JSON text in it. */
const LINKS = Buffer.from('"linkedResources":"[{\\"resourceKey\\"');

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
  // The new key is simply appended: of a field that occurs twice, protobuf takes the last one.
  return Buffer.concat([job, last.field]);
}

function withFleetLinks(customHeaders: string, processDefinitionKey: bigint): string {
  return JSON.stringify(withLinksOf(JSON.parse(customHeaders) as Record<string, string>, partitionOfKey(processDefinitionKey)));
}
