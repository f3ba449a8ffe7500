/** Reads the files of `sweep --keep`. An id that is overlooked here loses its object for good. */
import { open } from 'node:fs/promises';
import { UsageError } from './exit.ts';

/** The byte order marks of UTF-16, read as Latin-1. */
const UTF_16 = /^(\xff\xfe|\xfe\xff)/;
/** The bytes below the tab, which compressed files have and text has not. */
const BINARY = /[^\t-\xff]/;

/**
 * Yields the lines with their ASCII characters intact, which is all that ids need. So the code page does not matter, nor does UTF-8 that
 * was appended to UTF-16. Throws a {@link UsageError} for a file that cannot be read or is no text.
 */
export async function* keptLines(files: readonly string[]): AsyncGenerator<string> {
  for (const file of files) {
    try {
      yield* linesOf(file);
    } catch (error) {
      throw new UsageError(`--keep ${file}: ${(error as Error).message}. Nothing was deleted`);
    }
  }
}

async function* linesOf(file: string): AsyncGenerator<string> {
  const opened = await open(file);
  try {
    let isUtf16: boolean | undefined;
    for await (const line of opened.readLines({ encoding: 'latin1' })) {
      isUtf16 ??= UTF_16.test(line);
      if (!isUtf16 && BINARY.test(line)) throw new Error('it is compressed, binary or in an unknown encoding, so save it as text in UTF-8');
      yield line.replaceAll('\0', '');
    }
  } finally {
    await opened.close();
  }
}
