/** Puts the files that a person has chosen into the variables of a form. The form library submits only an id for each file picker. */
import { t } from '../words.ts';

/** Most bytes of one form's files. Every later job that fetches all variables carries them, and has at most 4 MiB. */
const FILES_BYTES_MAX = 1_000_000;

/** Replaces the ids in a JSON text with lists of files. Rejects with a message for the person if they are too large. */
export async function withFiles(json: string, chosen: ReadonlyMap<string, readonly File[]>): Promise<string> {
  // A hidden picker keeps its files, but its id is not submitted.
  const submitted = [...chosen].filter(([id]) => json.includes(JSON.stringify(id)));
  const bytes = submitted.flatMap(([, files]) => files).reduce((sum, { size }) => sum + size, 0);
  if (bytes > FILES_BYTES_MAX) {
    const sizes = { size: Math.ceil(bytes / 1_000), max: FILES_BYTES_MAX / 1_000 };
    throw new Error(t('The files have {size} kB, and a form can store {max} kB. Choose smaller files.', sizes));
  }
  let result = json;
  for (const [id, files] of submitted) {
    const values = JSON.stringify(await Promise.all(files.map(valueOfFile)));
    result = result.replaceAll(JSON.stringify(id), () => values);
  }
  return result;
}

async function valueOfFile(file: File): Promise<object> {
  const content = btoa(Array.from(new Uint8Array(await file.arrayBuffer()), (byte) => String.fromCharCode(byte)).join(''));
  return { fileName: file.name, contentType: file.type || 'application/octet-stream', size: file.size, content };
}
