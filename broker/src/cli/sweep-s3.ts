/**
 * Finds the store of offloaded payloads that the S3 URL of `millrace sweep` means. The codec uses its key prefix verbatim, so the URL's
 * path can stand for several prefixes, such as `a` and `a/`.
 */
import { isProblem } from '../core/protocol/problem.ts';
import { parseS3Address } from '../shell/downstream/archive/stores/s3-address.ts';
import { UsageError } from './exit.ts';
import { printError } from './output.ts';

interface Store {
  list(): AsyncIterable<{ readonly id: string }>;
}

export interface S3Package {
  s3Store(options: { readonly bucket: string; readonly prefix: string; readonly config: object }): Store;
}

/** Without `exactPrefix`, takes the first possible prefix that has objects, and warns of any others that have some. */
export async function openS3Store(addOn: S3Package, url: string, exactPrefix: string | undefined): Promise<Store> {
  const address = parseS3Address(url);
  if (isProblem(address)) throw new UsageError(`the store: ${address.problem}`);
  const { bucket, prefix: folder, endpoint, region, isPathStyle } = address;
  const config = {
    ...(endpoint && { endpoint }),
    ...(region && { region }),
    ...(isPathStyle !== undefined && { forcePathStyle: isPathStyle }),
  };
  const storeAt = (prefix: string): Store => addOn.s3Store({ bucket, prefix, config });
  if (exactPrefix !== undefined) {
    if (folder !== '') throw new UsageError(`--prefix needs a URL without a path, such as s3://${bucket}`);
    return storeAt(exactPrefix);
  }
  const written = /^s3:\/\/[^/?]*\/?([^?]*)/i.exec(url)?.[1] ?? '';
  // Prefixes by the id of their first object, because a service that normalizes prefixes lists the same store under several.
  const found = new Map<string, string>();
  for (const prefix of new Set([folder, written.replace(/[^/]$/, '$&/'), written])) {
    // A bucket policy may allow only one of the prefixes, so errors are ignored. If the chosen one fails, the sweep says why.
    const id = await firstId(storeAt(prefix)).catch(() => undefined);
    if (id !== undefined && !found.has(id)) found.set(id, prefix);
  }
  const [chosen = folder, ...others] = found.values();
  for (const other of others)
    printError(`only '${chosen}' is swept, but the prefix '${other}' has objects, too: sweep s3://${bucket} with --prefix '${other}'`);
  return storeAt(chosen);
}

async function firstId(store: Store): Promise<string | undefined> {
  for await (const { id } of store.list()) return id;
  return undefined;
}
