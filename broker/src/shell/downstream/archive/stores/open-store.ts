/** Opens the store that the value of `--archive` names. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { ArchiveError, type ArchiveStore } from './archive-store.ts';
import { FolderStore } from './folder-store.ts';
import { isUrl, parseS3Address } from './s3-address.ts';

/**
 * `location`: a folder, or `s3://bucket/prefix`. Nothing is read or written yet. Close the store after its use. `warn` is called for each
 * harmful setting of a bucket, after the first upload.
 */
export async function openArchiveStore(location: string, warn?: (warning: string) => void): Promise<ArchiveStore> {
  if (!isUrl(location)) return new FolderStore(location);
  const address = parseS3Address(location);
  if (isProblem(address)) throw new ArchiveError(`--archive: ${address.problem}`);
  // Imported only when needed, because the AWS SDK takes a tenth of a second to load.
  const { S3Store } = await import('./s3-store.ts');
  return new S3Store(address, warn);
}
