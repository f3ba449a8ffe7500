/** Gives the rows of an instance that has moved here from another partition new keys of this partition. */
import type { Field } from '../../../protocol/field.ts';
import { withFormOf, withLinksOf } from '../../../protocol/header-keys.ts';
import { clustersAway, NO_KEY, partitionNumber, wireKey } from '../../../protocol/key.ts';
import { type Value, type ValueTypeName, valueTypes } from '../../../protocol/value-types.ts';
import { type InstanceRows, instanceRows } from '../../../protocol/values/instance-rows.ts';
import { JOB_ID_HEADER } from '../../../protocol/values/job.ts';
import { decode, encode } from '../../routing/distribution.ts';
import { instanceSuspensionId } from '../../state/suspensions.ts';

type KeyMap = (key: number) => number;

/** The new keys have the order of the old ones, because the engine takes that for the age of rows. */
export function renumber(rows: InstanceRows, nextKey: () => number): { readonly rows: InstanceRows; readonly newKeyOf: KeyMap } {
  const used = new Set<number>();
  mapRows(rows, (key) => {
    used.add(key);
    return key;
  });
  const newKeys = new Map([...used].sort((one, other) => one - other).map((key) => [key, nextKey()]));
  const newKeyOf: KeyMap = (key) => newKeys.get(key) ?? NO_KEY;
  return { rows: mapRows(rows, newKeyOf), newKeyOf };
}

/**
 * A job's id, its idempotency key, is derived from its key and must survive a move. So a job that moves for the first time gets its key at
 * `source` as a header. Both ends of a move call this, because the other one may run an older build.
 */
export function withJobIds(rows: InstanceRows, source: number): InstanceRows {
  const jobs = rows.jobs.map(({ key, state, value }) => {
    const id = value.customHeaders[JOB_ID_HEADER] ?? String(wireKey(source, key));
    return { key, state, value: { ...value, customHeaders: { ...value.customHeaders, [JOB_ID_HEADER]: id } } };
  });
  return { ...rows, jobs };
}

/**
 * Rewrites the keys of forms and linked files in the headers of jobs from the partition `source`, so that they are valid in this cluster.
 */
export function adoptJobs({ jobs }: InstanceRows, source: number, deploymentPartition: number): InstanceRows['jobs'] {
  const former = partitionNumber(clustersAway(source), 1);
  return jobs.map(({ key, state, value }) => {
    const customHeaders = withFormOf(withLinksOf(value.customHeaders, deploymentPartition), deploymentPartition, former);
    return { key, state, value: { ...value, customHeaders } };
  });
}

function mapRows(rows: InstanceRows, map: KeyMap): InstanceRows {
  const mapped = mapKeys(instanceRows, rows, map) as InstanceRows;
  return { ...mapped, held: mapped.held.map(({ key, value }) => ({ key, value: mapDeferred(value, map) })) };
}

/** A command that a suspension has deferred also has keys in the id of that suspension and in its encoded value. */
function mapDeferred(deferred: Value<'HELD_COMMAND'>, map: KeyMap): Value<'HELD_COMMAND'> {
  const suspended = Number(deferred.heldBy);
  const heldBy = deferred.heldBy === instanceSuspensionId(suspended) ? instanceSuspensionId(map(suspended)) : deferred.heldBy;
  if (deferred.valueType === '') return { ...deferred, heldBy };
  const type = deferred.valueType as ValueTypeName;
  return { ...deferred, heldBy, commandValue: encode(type, mapKeys(valueTypes[type].codec, decode(type, deferred.commandValue), map)) };
}

function mapKeys({ kind, initial, fields, item }: Field<unknown>, value: unknown, map: KeyMap): unknown {
  if (value === initial) return value;
  if (kind === 'key') return map(value as number);
  if (item !== undefined && Array.isArray(value)) return value.map((entry) => mapKeys(item, entry, map));
  if (fields === undefined) return value;
  const mapped: Record<string, unknown> = { ...(value as object) };
  for (const name in fields) mapped[name] = mapKeys(fields[name] as Field<unknown>, mapped[name], map);
  return mapped;
}
