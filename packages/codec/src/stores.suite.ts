/** Stores in folders that last for one test. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { createCodec, folderKeys, folderStore } from './index.ts';

export const IBAN = 'DE02120300000000202051';

/** The codec seals `iban` for `customerId`. `loaded` has the ids of the objects that were read. */
export function temporaryCodec(above = 400, texts = false) {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-codec-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [keyFolder, objectFolder] = [join(folder, 'keys'), join(folder, 'objects')];
  for (const path of [keyFolder, objectFolder]) mkdirSync(path);
  const [keys, files, loaded] = [folderKeys(keyFolder), folderStore(objectFolder), [] as string[]];
  const store = { ...files, get: (id: string) => files.get(loaded[loaded.push(id) - 1] ?? id) };
  const codec = createCodec({ offload: { store, above }, encrypt: { keys, variables: ['iban'], subject: 'customerId', texts } });
  return { codec, keys, store, loaded, folder, keyFolder, objectFolder };
}
