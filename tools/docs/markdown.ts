/** Writes the Markdown of generated pages. */

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(head), `|${head.map(() => '---').join('|')}|`, ...rows.map(line)].join('\n');
}

export const code = (texts: readonly string[]): string => texts.map((text) => `\`${text}\``).join(', ');

/** Escapes what Markdown or Vue would take for markup in a comment or a help text, except inside backticks. */
export function prose(text: string): string {
  return text.replace(/`[^`]*`|\{\{.*?\}\}|[<*[]/g, (found) => {
    if (found.length === 1) return `\\${found}`;
    return found.startsWith('{') ? code([found]) : found;
  });
}
