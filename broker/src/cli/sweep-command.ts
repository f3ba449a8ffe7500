/** `millrace sweep`: deletes the objects of the codec to which nothing refers. */
import type { Client } from '@millrace/client';
import { isProblem } from '../core/protocol/problem.ts';
import { isUrl, parseS3Address } from '../shell/downstream/archive/stores/s3-address.ts';
import { loadAddOn } from './add-on.ts';
import type { ClientCommand } from './client-command.ts';
import { UsageError } from './exit.ts';
import { print, printResult } from './output.ts';
import { count } from './questions/text.ts';

interface CodecPackage {
  folderStore(folder: string): object;
  sweep(client: Client, store: object, options: object): Promise<Counts>;
}

type Counts = Readonly<Record<'deleted' | 'deletedBytes' | 'referenced' | 'young', number>> & { readonly unproven?: number };

interface Store {
  list(): AsyncIterable<unknown>;
}

async function openS3(url: string): Promise<object> {
  const address = parseS3Address(url);
  if (isProblem(address)) throw new UsageError(`the store: ${address.problem}`);
  const { bucket, prefix, endpoint, region, isPathStyle } = address;
  const config = {
    ...(endpoint && { endpoint }),
    ...(region && { region }),
    ...(isPathStyle !== undefined && { forcePathStyle: isPathStyle }),
  };
  const addOn = await loadAddOn<{ s3Store(options: object): Store }>('@millrace/codec/s3');
  const inFolder = addOn.s3Store({ bucket, prefix, config });
  if (prefix === '' || new URL(url).pathname.endsWith('/')) return inFolder;
  // The codec adds no slash to its prefix, so `s3://bucket/docs` can mean `docs/ID` or `docsID`.
  const bare = addOn.s3Store({ bucket, prefix: prefix.slice(0, -1), config });
  return !(await hasObjects(inFolder)) && (await hasObjects(bare).catch(() => false)) ? bare : inFolder;
}

async function hasObjects(store: Store): Promise<boolean> {
  return (await store.list()[Symbol.asyncIterator]().next()).done !== true;
}

export const sweepCommand: ClientCommand = {
  name: 'sweep',
  description: "delete the codec's objects in a folder or s3://bucket/prefix that nothing refers to; needs the package @millrace/codec",
  arguments: '<store>',
  options: [
    ['--older-than <duration>', 'keep objects for this time after their write and their last reference; required, at least 1h'],
    ['--dry-run', 'only count'],
    ['--adopt', 'declare that only this cluster uses the store, as after a restore; objects of others count as unused'],
  ],
  async run({ client, positional: [location = ''], options, json }) {
    const [olderThan, dryRun] = [options.text('olderThan'), options.isSet('dryRun')];
    if (olderThan === undefined) throw new UsageError('missing: --older-than <duration>, such as 30d');
    const codec = await loadAddOn<CodecPackage>('@millrace/codec');
    const store = isUrl(location) ? await openS3(location) : codec.folderStore(location);
    // The package is installed on its own, and an earlier one refuses an unknown option.
    const adopted = options.isSet('adopt') && { adopt: true };
    const result = await codec.sweep(client, store, { olderThan, dryRun, ...adopted }).catch((error: unknown) => {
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
          `Kept ${result.unproven} that a backup may need, because the record of references does not cover ${olderThan}. ` +
            'It begins anew after a restore, a removed partition or a lost history, and covers at most 400 days.',
        );
    }
    return true;
  },
};
