/** The options `ca`, `cert` and `key` of exporters: PEM files of a private authority and of a client certificate. */
import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';

export interface TlsFiles {
  readonly ca?: Buffer;
  readonly cert?: Buffer;
  readonly key?: Buffer;
}

/** Returns undefined if the options name no file. Throws if one cannot be read or used. */
export function readTlsFiles(options: Readonly<Record<string, string>>): TlsFiles | undefined {
  if ((options['cert'] === undefined) !== (options['key'] === undefined))
    throw new Error("the options 'cert' and 'key' belong together: name both");
  const entries = ['ca', 'cert', 'key'].flatMap((option) => {
    const path = options[option];
    return path === undefined ? [] : [[option, readPem(option, path)] as const];
  });
  if (entries.length === 0) return undefined;
  const files: TlsFiles = Object.fromEntries(entries);
  try {
    createSecureContext(files);
  } catch (error) {
    throw new Error(`the options 'cert' and 'key' cannot be used (${String(error)}): name a certificate and its key, without a passphrase`);
  }
  return files;
}

function readPem(option: string, path: string): Buffer {
  let content: Buffer;
  try {
    content = readFileSync(path);
  } catch (error) {
    throw new Error(`the file of option '${option}' cannot be read`, { cause: error });
  }
  if (!content.includes('-----BEGIN'))
    throw new Error(`the file of option '${option}', ${path}, is not in the PEM format: convert it with openssl`);
  return content;
}
