/**
 * Reads the files of `millrace sweep --keep`. The sweep deletes offloaded payloads that nothing refers to, and these files list further ids
 * to spare. An overlooked id loses its payload for good, so a file in a doubtful encoding is refused.
 */
import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { encodingOf } from '../core/protocol/decode-text.ts';
import { UsageError } from './exit.ts';

/** NUL and the other characters below the tab. Compressed files have them, and so has UTF-16 that is read as UTF-8. */
const NO_TEXT = /[^\t-\uffff]/;
/** An id has 32 hex digits. Read wrongly as UTF-16, they become a run of at least 15 characters above U+00FF. */
const WIDE_RUNS = /[\u0100-\uffff]{15,}/g;

/**
 * Yields the lines of files in UTF-8, or in UTF-16 with a byte order mark. Ids are ASCII, so invalid bytes do no harm, and any code page
 * of Windows will do. Throws a {@link UsageError} for a file that cannot be read, is no text or mixes encodings.
 */
export async function* keptLines(files: readonly string[]): AsyncGenerator<string> {
  for (const file of files) {
    try {
      for await (const line of createInterface({ input: Readable.from(textOf(file)) })) {
        if (NO_TEXT.test(line))
          throw new Error('it is compressed, binary, or has UTF-16 without a byte order mark, so save it as text in UTF-8');
        if (hidesId(line)) throw new Error('it begins in UTF-16 and goes on in another encoding, so save it as text in UTF-8');
        yield line;
      }
    } catch (error) {
      throw new UsageError(`--keep ${file}: ${(error as Error).message}. Nothing was deleted`);
    }
  }
}

async function* textOf(file: string): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  for await (const chunk of createReadStream(file) as AsyncIterable<Buffer>) {
    decoder ??= new TextDecoder(encodingOf(chunk));
    yield decoder.decode(chunk, { stream: true });
  }
}

/** Detects an id that another tool has appended as ASCII to a UTF-16 file. It decodes without an error, but to other characters. */
function hidesId(line: string): boolean {
  const digitsOf = (run: string): string => Buffer.from(run, 'utf16le').toString('latin1').replaceAll('\0', '');
  return line.match(WIDE_RUNS)?.some((run) => /[0-9a-f]{30}/i.test(digitsOf(run))) === true;
}
