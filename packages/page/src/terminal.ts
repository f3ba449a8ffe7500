/** Builds the CLI commands that the page shows beside a view, which give the same data in a terminal. */

/** The filters of a view, as its URL has them. */
type Query = Readonly<Record<string, string | undefined>>;

/** Characters that no shell changes. */
const PLAIN = /^[\w@%+=:,./-]+$/;

function quoted(value: string): string {
  return PLAIN.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`;
}

/**
 * `millrace instances --process order`. Flags without a value are left out. The command does not begin with `npx`, which would download a
 * package wherever the broker is not installed.
 */
export function terminalCommand(words: readonly string[], flags: Query = {}): string {
  const given = Object.entries(flags).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, value]));
  return ['millrace', ...words, ...given].map(quoted).join(' ');
}

/**
 * The text by which the CLI can search for an error: the longest part of its pattern between the # signs, which stand for numbers and ids.
 */
export function searchText(error: string): string {
  return error
    .split('#')
    .map((part) => part.trim())
    .reduce((longest, part) => (part.length > longest.length ? part : longest), '');
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * The command for the filters of instances. `error` is the text of the chosen error. Undefined: no command has
 * these filters.
 */
export function instancesCommand(query: Query, error: string | undefined): string | undefined {
  const { process, version, at, state, find, from, to, tenant, error: code } = query;
  if ((version ?? from ?? to ?? tenant) !== undefined || (code !== undefined && error === undefined)) return undefined;
  const flags = { process, state, at, error: error === undefined ? undefined : searchText(error) };
  if (find === undefined) return terminalCommand(['instances'], flags);
  const [name = '', ...rest] = find.split('=');
  const value = rest.join('=').trim();
  if (rest.length > 0)
    return terminalCommand(['instances'], { ...flags, variable: `${name.trim()}=${isJson(value) ? value : JSON.stringify(value)}` });
  return Object.values(flags).some((flag) => flag !== undefined) ? undefined : terminalCommand(['show', find]);
}
