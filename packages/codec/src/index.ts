/**
 * Encrypts variables with a key for each subject, and moves large ones to an object store.
 *
 * @packageDocumentation
 */
export { type Codec, type CodecWithTexts, createCodec } from './codec.ts';
export { CodecError, type CodecFailure } from './errors.ts';
export { type FolderKeysOptions, folderKeys } from './folder-keys.ts';
export { folderStore } from './folder-store.ts';
export { load } from './reference.ts';
export type { CodecOptions, EncryptOptions, OffloadOptions } from './settings.ts';
export type { ClusterMarks, KeyStore, KeyUse, ListedObject, ObjectStore, SubjectKey, SweepableStore } from './stores.ts';
export { type SweepOptions, type SweepResult, sweep } from './sweep.ts';
