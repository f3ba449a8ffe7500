/** The key store of the codec that `millrace erase --keys` names. */
import { statSync } from 'node:fs';
import { loadAddOn } from '../add-on.ts';
import { UsageError } from '../exit.ts';
import { pathArgument } from '../path-argument.ts';

/** See `KeyUse` of the codec. */
export type KeyUse = Readonly<Partial<Record<'subjectName' | 'tenantId' | 'clusterIdentity', string>>>;

interface CodecPackage {
  folderKeys(path: string): {
    get(subject: string, id: string): Promise<unknown>;
    delete(subject: string): Promise<number>;
    /** An earlier package lacks it. */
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
  // A reader takes the subject from the envelope.
  const codec = addOn.createCodec({ encrypt: { keys, variables: [], subject: 'subject' } });
  return {
    // A rotation keeps the first key.
    stateOf: (subject) =>
      keys.get(subject, '1').then((key) => (key === undefined ? 'absent' : 'present'), byFailure({ 'key-deleted': 'deleted' as const })),
    usesOf: async (subject) => (await keys.keyUses?.(subject)) ?? [],
    opens: (envelope) =>
      codec
        .decode({ value: JSON.parse(envelope) as unknown })
        // The deleted key is that of another subject's value inside it.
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
