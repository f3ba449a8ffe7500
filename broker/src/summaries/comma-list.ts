/** A list of texts on one line, for flags and the page's filters. As in CSV, a value in double quotes may have commas and outer spaces. */

const VALUE = /\s*"((?:[^"]|"")*)"\s*(?:,|$)|([^,]*)(?:,|$)/y;

/** Values without quotes are trimmed. Empty ones stay, so that a caller can refuse them. */
export function readCommaList(text: string): string[] {
  const values: string[] = [];
  VALUE.lastIndex = 0;
  for (let found = VALUE.exec(text); found !== null; found = found[0].endsWith(',') ? VALUE.exec(text) : null)
    values.push(found[1]?.replaceAll('""', '"') ?? found[2]?.trim() ?? '');
  return values;
}

/** The reverse of {@link readCommaList}. */
export function commaList(values: readonly string[], separator = ','): string {
  return values.map((value) => (/^["\s]|,|\s$/.test(value) ? `"${value.replaceAll('"', '""')}"` : value)).join(separator);
}
