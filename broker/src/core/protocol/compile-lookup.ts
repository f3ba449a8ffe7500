/**
 * Turns a table by value type and intent into a function of two `switch` statements.
 *
 * Every record is looked up several times. V8 finds a member whose name changes from call to call in a cache for the
 * whole program, which is often not in the caches of the processor. A `switch` only compares addresses.
 */

/** Returns the entry of a table; undefined if it has none. */
export type Lookup<V> = (valueType: string, intent: string) => V | undefined;

/** Compiles the lookup. Entries at the beginning of the table are found first. */
export function compileLookup<V>(table: Readonly<Record<string, Readonly<Record<string, V>>>>): Lookup<V> {
  const entries: V[] = [];
  const cases = <T>(members: Readonly<Record<string, T>>, bodyOf: (member: T) => string): string =>
    Object.entries(members)
      .map(([name, member]) => `case ${JSON.stringify(name)}: ${bodyOf(member)}`)
      .join('\n');
  const ofIntent = (entry: V): string => `return entries[${entries.push(entry) - 1}];`;
  const ofType = (intents: Readonly<Record<string, V>>): string => `switch (intent) { ${cases(intents, ofIntent)} } return;`;
  const source = `return (valueType, intent) => { switch (valueType) { ${cases(table, ofType)} } };`;
  // Nothing foreign: the text is made of the quoted names of our own tables.
  // oxlint-disable-next-line typescript/no-implied-eval
  return new Function('entries', source)(entries) as Lookup<V>;
}
