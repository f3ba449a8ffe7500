/** Finds rows that Markdown would show as raw text. */
import type { Finding, SourceFile } from './source-file.ts';

/** Finds tables without a head, as a paragraph in the middle of a table leaves one. */
export function findBrokenTables(files: readonly SourceFile[]): Finding[] {
  return files
    .filter(({ path }) => path.endsWith('.md'))
    .flatMap(({ path, text }) => {
      const lines = text.replace(/^```[^]*?^```/gm, (code) => code.replace(/[^\n]/g, '')).split('\n');
      return lines.flatMap((line, index) => {
        const isFirstRow = line.startsWith('|') && !lines[index - 1]?.startsWith('|');
        if (!isFirstRow || /^\|[-:| ]+$/.test(lines[index + 1] ?? '')) return [];
        return [{ path, line: index + 1, message: 'these rows have no head: move the text before them to the end of the table' }];
      });
    });
}
