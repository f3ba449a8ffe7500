/** Changes JSON as text. `JSON.parse` would round keys and other large numbers. */

/** TypeScript's library does not declare it yet. */
const { rawJSON } = JSON as JSON & { rawJSON(text: string): unknown };

/** Replaces each string, with its quotes, and each number of valid JSON. */
export function replaceScalars(json: string, replace: (token: string) => string): string {
  // One pattern for a whole string would overflow the stack at some millions of escapes.
  const start = /"|-?\d[\d.eE+-]*/g;
  const inString = /\\[\s\S]|"/g;
  let result = '';
  let end = 0;
  for (let found = start.exec(json); found !== null; found = start.exec(json)) {
    if (found[0] === '"') {
      inString.lastIndex = start.lastIndex;
      let next = inString.exec(json);
      while (next !== null && next[0] !== '"') next = inString.exec(json);
      start.lastIndex = next === null ? json.length : inString.lastIndex;
    }
    result += json.slice(end, found.index) + replace(json.slice(found.index, start.lastIndex));
    end = start.lastIndex;
  }
  return result + json.slice(end);
}

/** Keeps only the last member of each name in an object, as the engine reads it. Numbers keep their digits. */
export function withoutRepeatedNames(json: string): string {
  const keepDigits = (_name: string, value: unknown, { source = '' }: { readonly source?: string } = {}): unknown =>
    typeof value === 'number' ? rawJSON(source) : value;
  return JSON.stringify(JSON.parse(json, keepDigits));
}
