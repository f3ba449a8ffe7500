/**
 * `millrace sweep`: garbage collection for large payloads. The package @millrace/codec offloads them as objects to a folder or to S3, and
 * leaves references in variables. This command deletes the objects that nothing refers to.
 */
import type { Client } from '@millrace/client';
import { isUrl } from '../shell/downstream/archive/stores/s3-address.ts';
import { loadAddOn } from './add-on.ts';
import type { ClientCommand } from './client-command.ts';
import { UsageError } from './exit.ts';
import { keptLines } from './keep-files.ts';
import { print, printResult } from './output.ts';
import { count } from './queries/text.ts';
import { openS3Store, type S3Package } from './sweep-s3.ts';

interface CodecPackage {
  folderStore(folder: string): object;
  sweep(client: Client, store: object, options: object): Promise<Counts>;
}

type Counts = Readonly<Record<'deleted' | 'deletedBytes' | 'referenced' | 'young', number>> & { readonly unproven?: number };

export const sweepCommand: ClientCommand = {
  name: 'sweep',
  isBulk: true,
  description: "delete the codec's objects in a folder or s3://bucket/prefix that nothing refers to; needs the package @millrace/codec",
  arguments: '<store>',
  options: [
    ['--older-than <duration>', 'keep objects for this time after their write and their last reference; required, at least 1h'],
    ['--dry-run', 'only count'],
    ['--keep <file...>', 'also keep the objects that these text files refer to, such as exported outbox rows and dead letters'],
    ['--prefix <text>', 'with s3://bucket: the prefix of the store, exactly as the codec has it'],
    ['--adopt', 'declare that the other clusters which have used the store are gone for good, as after a restore'],
  ],
  async run({ client, positional: [location = ''], options, json }) {
    const [olderThan, dryRun] = [options.text('olderThan'), options.isSet('dryRun')];
    if (olderThan === undefined) throw new UsageError('missing: --older-than <duration>, such as 30d');
    const [prefix, files] = [options.text('prefix'), options.list('keep')];
    if (prefix !== undefined && !isUrl(location)) throw new UsageError('--prefix is only for a store in S3');
    const codec = await loadAddOn<CodecPackage>('@millrace/codec');
    const store = isUrl(location)
      ? await openS3Store(await loadAddOn<S3Package>('@millrace/codec/s3'), location, prefix)
      : codec.folderStore(location);
    // These options are passed only if they are set, because an earlier version of the separately installed package refuses them.
    const more = { ...(options.isSet('adopt') && { adopt: true }), ...(files.length > 0 && { keep: keptLines(files) }) };
    const result = await codec.sweep(client, store, { olderThan, dryRun, ...more }).catch((error: unknown) => {
      throw error instanceof RangeError ? new UsageError(`--older-than: ${error.message}`) : error;
    });
    if (json) printResult(result, true);
    else {
      print(`${dryRun ? 'Would delete' : 'Deleted'} ${count(result.deleted, 'object')} with ${count(result.deletedBytes, 'byte')}.`);
      print(
        `Kept ${result.referenced} that running work, the history or a schedule refers to, and ${result.young} younger than ${olderThan} or needed within that time.`,
      );
      if (result.unproven !== undefined)
        print(
          `Kept ${result.unproven} that are not proven to have been unused for ${olderThan}. ` +
            'The record of references begins anew after a restore, a removed partition or a lost history, ' +
            'and covers at most 400 days.',
        );
    }
    return true;
  },
};
