/**
 * Compiles a table that is indexed by value type and intent into a function of two nested `switch` statements, for speed.
 *
 * Every record is looked up several times. For `table[name]` with a name that changes from call to call, V8 uses one global (megamorphic)
 * cache, which is often not in the CPU's caches. A `switch` over interned strings only compares addresses.
 */

/** Returns the entry of a table; undefined if it has none. */
export type Lookup<V> = (valueType: string, intent: string) => V | undefined;

/** Compiles the lookup. Entries at the beginning of the table are found first. An entry may be replaced later. */
export function compileLookup<V>(table: Readonly<Record<string, Readonly<Record<string, V>>>>): Lookup<V> {
  const types = Object.entries(table);
  const ofIntent = (index: number, intent: string): string =>
    `case ${JSON.stringify(intent)}: return t${index}[${JSON.stringify(intent)}];`;
  const ofType = ([name, intents]: (typeof types)[number], index: number): string => {
    const cases = Object.keys(intents).map((intent) => ofIntent(index, intent));
    return `case ${JSON.stringify(name)}: switch (intent) { ${cases.join('\n')} } return;`;
  };
  const source = `
    const [${types.map((_, index) => `t${index}`).join(', ')}] = Object.values(table);
    return (valueType, intent) => { switch (valueType) { ${types.map(ofType).join('\n')} } };`;
  // This is safe: the source has no outside input, only the quoted names of our own tables.
  // oxlint-disable-next-line typescript/no-implied-eval
  return new Function('table', source)(table) as Lookup<V>;
}
