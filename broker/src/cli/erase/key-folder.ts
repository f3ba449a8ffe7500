/**
 * Opens the folder of encryption keys that `millrace erase --keys` names. The package @millrace/codec encrypts ("seals") values with one
 * key for each subject, such as a customer id. An envelope is the JSON form of a sealed value.
 */
import { statSync } from 'node:fs';
import { loadAddOn } from '../add-on.ts';
import { UsageError } from '../exit.ts';
import { pathArgument } from '../path-argument.ts';

/** What a writer has recorded about its use of a key: the variable that named the subject, the tenant and the cluster. */
export type KeyUse = Readonly<Partial<Record<'subjectName' | 'tenantId' | 'clusterIdentity', string>>>;

interface CodecPackage {
  folderKeys(path: string): {
    get(subject: string, id: string): Promise<unknown>;
    delete(subject: string): Promise<number>;
    /** Missing in earlier versions of the package. */
    keyUses?(subject: string): Promise<readonly KeyUse[]>;
  };
  createCodec(options: object): { decode(variables: object): Promise<unknown> };
}

export interface KeyFolder {
  stateOf(subject: string): Promise<'present' | 'absent' | 'deleted'>;
  usesOf(subject: string): Promise<readonly KeyUse[]>;
  /** Whether a key of this folder has sealed the envelope, which is JSON text. */
  opens(envelope: string): Promise<boolean>;
  delete(subject: string): Promise<number>;
}

export async function openKeyFolder(given: string): Promise<KeyFolder> {
  const folder = pathArgument(given);
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new UsageError(`--keys '${folder}' is not a folder: name the one that the codec's folderKeys uses`);
  const addOn = await loadAddOn<CodecPackage>('@millrace/codec');
  const keys = addOn.folderKeys(folder);
  // This codec only decrypts, and takes the subject from each envelope, so the name given here is a dummy.
  const codec = addOn.createCodec({ encrypt: { keys, variables: [], subject: 'subject' } });
  return {
    // Key 1 shows whether the subject has any keys, because a rotation keeps it.
    stateOf: (subject) =>
      keys.get(subject, '1').then((key) => (key === undefined ? 'absent' : 'present'), byFailure({ 'key-deleted': 'deleted' as const })),
    usesOf: async (subject) => (await keys.keyUses?.(subject)) ?? [],
    opens: (envelope) =>
      codec
        .decode({ value: JSON.parse(envelope) as unknown })
        // `key-deleted` counts as success: it refers to another subject's value that is nested in the envelope.
        .then(() => true, byFailure({ damaged: false, malformed: false, 'key-missing': false, 'key-deleted': true })),
    delete: (subject) => keys.delete(subject),
  };
}

/** Turns some failures of the codec into results. */
function byFailure<T>(results: Readonly<Record<string, T>>): (error: Error & { readonly failure?: string }) => T {
  return (error) => {
    const result = results[error.failure ?? ''];
    if (result === undefined) throw error;
    return result;
  };
}
