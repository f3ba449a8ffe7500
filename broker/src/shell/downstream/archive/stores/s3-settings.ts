/** Finds settings of a bucket that expose an archive, take objects from it, or let it grow for ever. */
import type { LifecycleRule, PutObjectOutput } from '@aws-sdk/client-s3';

/** Objects of these classes cannot be read at once. */
const COLD: readonly string[] = ['GLACIER', 'DEEP_ARCHIVE'];

/** `written`: the answer to an upload below `prefix`. `rules`: the lifecycle of the bucket; undefined if it cannot be read. */
export function* bucketWarnings(written: PutObjectOutput, rules: readonly LifecycleRule[] | undefined, prefix: string): Iterable<string> {
  if (written.ServerSideEncryption === undefined)
    yield 'the store does not confirm that it encrypts the archive, which has all variables: turn on the default encryption of the bucket, unless the store always encrypts';
  const own = (rules ?? []).filter((rule) => rule.Status === 'Enabled' && covers(rule, prefix));
  const isCooled = own.some(({ Transitions = [] }) => Transitions.some(({ StorageClass = '' }) => COLD.includes(StorageClass)));
  const expires = own.some(({ Expiration }) => (Expiration?.Days ?? Expiration?.Date) !== undefined);
  if (isCooled || expires || written.Expiration?.includes('expiry-date') === true)
    yield 'a lifecycle rule deletes objects of the archive or moves them to cold storage, and a restore fails without them: remove the rule, and set --archive-keep-log and --archive-keep-bases';
  // With suspended versioning, the id is the word null.
  if ((written.VersionId ?? 'null') === 'null' || own.some((rule) => rule.NoncurrentVersionExpiration !== undefined)) return;
  const unknown = rules === undefined ? '. If it has one, allow s3:GetLifecycleConfiguration to end this warning' : '';
  yield `the bucket keeps versions, so the retention frees no space: add a lifecycle rule that expires noncurrent versions and delete markers${unknown}`;
}

/** Whether a lifecycle rule applies to the archive's objects. They have no tags, so a rule that filters by tag does not. */
function covers(rule: LifecycleRule, prefix: string): boolean {
  // The SDK deprecates the prefix outside the filter, but older rules have it.
  const { Filter: filter, Prefix: former }: Pick<LifecycleRule, 'Filter'> & { readonly Prefix?: string | undefined } = rule;
  const needsTags = filter?.Tag !== undefined || (filter?.And?.Tags ?? []).length > 0;
  return !needsTags && `${prefix}timelines/`.startsWith(filter?.Prefix ?? filter?.And?.Prefix ?? former ?? '');
}
