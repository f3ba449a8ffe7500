/** Gives encoded jobs the definition keys of the fleet. Their variables are never read. */
import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { ActivatedJob } from '@millrace/proto/gateway';
import type { FeedJob } from '../../../gen/proto/millrace/fleet/v1/job_feed.ts';
import { withFormKey } from '../../service/jobs/user-task-properties.ts';
import type { DefinitionKeys } from '../definition-keys.ts';

/** The field `processDefinitionKey` of `ActivatedJob`. */
const DEFINITION_KEY_FIELD = 6;
/** The encoded field of the last job. Most jobs in a row have the same definition. */
let last = { key: -1n, field: new Uint8Array() };

export function withFleetKeys({ job, definitionKey, formKey }: FeedJob, keys: Pick<DefinitionKeys, 'toFleet'>): Buffer {
  const processDefinitionKey = keys.toFleet(definitionKey);
  const fleetFormKey = formKey === 0n ? 0n : keys.toFleet(formKey);
  if (fleetFormKey !== formKey)
    return Buffer.from(ActivatedJob.encode({ ...withFormKey(ActivatedJob.decode(job), fleetFormKey), processDefinitionKey }).finish());
  if (processDefinitionKey === definitionKey) return job;
  if (last.key !== processDefinitionKey) {
    const field = new BinaryWriter().tag(DEFINITION_KEY_FIELD, WireType.Varint).int64(processDefinitionKey).finish();
    last = { key: processDefinitionKey, field };
  }
  // Of a field that occurs twice, protobuf takes the last one.
  return Buffer.concat([job, last.field]);
}
