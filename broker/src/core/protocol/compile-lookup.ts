/**
 * Turns a table by value type and intent into a function of two `switch` statements.
 *
 * Every record is looked up several times. V8 finds a member whose name changes from call to call in a cache for the
 * whole program, which is often not in the caches of the processor. A `switch` only compares addresses.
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
  // Nothing foreign: the text is made of the quoted names of our own tables.
  // oxlint-disable-next-line typescript/no-implied-eval
  return new Function('table', source)(table) as Lookup<V>;
}
