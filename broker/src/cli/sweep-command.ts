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
  sweep(client: Client, store: object, options: object): Promise<Record<'deleted' | 'deletedBytes' | 'referenced' | 'young', number>>;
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
  return (await loadAddOn<{ s3Store(options: object): object }>('@millrace/codec/s3')).s3Store({ bucket, prefix, config });
}

export const sweepCommand: ClientCommand = {
  name: 'sweep',
  description: "delete the codec's objects in a folder or s3://bucket/prefix that nothing refers to; needs the package @millrace/codec",
  arguments: '<store>',
  options: [
    ['--older-than <duration>', 'keep younger objects in any case; required, at least 1h'],
    ['--dry-run', 'only count'],
    ['--allow-unrelated', 'sweep although the cluster refers to no object of the store'],
  ],
  async run({ client, positional: [location = ''], options, json }) {
    const [olderThan, dryRun] = [options.text('olderThan'), options.isSet('dryRun')];
    if (olderThan === undefined) throw new UsageError('missing: --older-than <duration>, such as 30d');
    const codec = await loadAddOn<CodecPackage>('@millrace/codec');
    const store = isUrl(location) ? await openS3(location) : codec.folderStore(location);
    // The package is installed on its own, and an earlier one refuses an unknown option.
    const allowed = options.isSet('allowUnrelated') && { allowUnrelated: true };
    const result = await codec.sweep(client, store, { olderThan, dryRun, ...allowed }).catch((error: unknown) => {
      throw error instanceof RangeError ? new UsageError(`--older-than: ${error.message}`) : error;
    });
    if (json) printResult(result, true);
    else {
      print(`${dryRun ? 'Would delete' : 'Deleted'} ${count(result.deleted, 'object')} with ${count(result.deletedBytes, 'byte')}.`);
      print(
        `Kept ${result.referenced} that running work, the history or a schedule refers to, and ${result.young} younger than ${olderThan}.`,
      );
    }
    return true;
  },
};
