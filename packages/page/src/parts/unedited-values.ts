/**
 * Keeps the values of a user task's form exactly as they were stored, unless somebody has edited them. The form library (form-js) converts
 * each value for its field: it rounds long numbers, and empties a field that cannot show its value. So a value counts as edited only if it
 * differs from what the form held before the person's first input. All other values are taken from the stored variables.
 */

type Members = Readonly<Record<string, unknown>>;

const TEXT_OR_NUMBER = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;
/** The prefix of a string that holds the exact digits of a number which JavaScript would write differently. */
const EXACT = '\0millrace:number ';
const WRITTEN_EXACT = /"\\u0000millrace:number ([\d.eE+-]+)"/g;
/** The member that tells which stored row a row of a dynamic list is, wherever it has moved. */
const ROW = 'millrace:row';

function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isSame(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/** Returns a copy in which `change` has replaced each value, the innermost first. */
function mapped(value: unknown, change: (name: string, part: unknown) => unknown): Members {
  return JSON.parse(JSON.stringify(value), change) as Members;
}

/** The last parts of the paths that the components of a type have in a form. */
function namesOf(schema: object, type: string): ReadonlySet<string> {
  const names = new Set<string>();
  mapped(schema, (_name, part) => {
    if (isObject(part) && part['type'] === type) names.add(String(part['key'] ?? part['path']).replace(/^.*\./, ''));
    return part;
  });
  return names;
}

/** The variables of a task, between the opening of its form and the submission. */
export class StoredValues {
  /** What the form gets. */
  readonly shown: Members;
  readonly #stored: Members;
  /** The form computes these, so they change without an input. */
  readonly #computed: ReadonlySet<string>;
  /**
   * The exact form of stored or typed numbers, by the value that the form has instead. It restores numbers that the form has copied or
   * submitted.
   */
  readonly #exact = new Map<unknown, string>();

  /** `json`: an object with the variables. */
  constructor(schema: object, json: string) {
    const lists = namesOf(schema, 'dynamiclist');
    let rows = 0;
    const marked = json.replace(TEXT_OR_NUMBER, (part) =>
      part.startsWith('"') || String(Number(part)) === part ? part : JSON.stringify(EXACT + part),
    );
    this.#stored = JSON.parse(marked, (name, part: unknown) =>
      lists.has(name) && Array.isArray(part) ? part.map((row: unknown) => (isObject(row) ? { ...row, [ROW]: rows++ } : row)) : part,
    ) as Members;
    this.#computed = namesOf(schema, 'expression');
    this.shown = mapped(this.#stored, (_name, part) => {
      if (typeof part !== 'string' || !part.startsWith(EXACT)) return part;
      const text = part.slice(EXACT.length);
      // As a text, the number of an invoice is shown with all its digits.
      if (!/^-?\d{16,}$/.test(text)) return Number(text);
      if (!json.includes(`"${text}"`)) this.#exact.set(text, part);
      return text;
    });
  }

  /** Notes the text of a number field, which the form submits as the nearest double. */
  noteTyped(text: string): void {
    const number = text.replace(',', '.').replace(/^(-?)0+(?=\d)/, '$1');
    if (/^-?\d+(\.\d+)?$/.test(number) && number.replace(/\D/g, '').length > 15) this.#exact.set(Number(number), EXACT + number);
  }

  /**
   * Returns the JSON to send. `submitted`: the whole variables that the form gives back. `now` and `untouched`: its data, at
   * present and before the first input. Variables of `shared` are left out unless they differ, because others may have changed them.
   */
  toJson(submitted: Members, now: Members, untouched: Members, shared: ReadonlySet<string>): string {
    const all = this.#restored('', submitted, now, untouched, this.#stored) as Members;
    const sent = Object.entries(all).filter(([name, value]) => !shared.has(name) || !isSame(value, this.#stored[name]));
    const json = JSON.stringify(Object.fromEntries(sent), (name, part: unknown) => (name === ROW ? undefined : part));
    return json.replace(WRITTEN_EXACT, '$1');
  }

  #restored(name: string, value: unknown, now: unknown, untouched: unknown, stored: unknown): unknown {
    // An empty checkbox says no, also where the variable was null.
    if (stored === undefined || this.#computed.has(name) || (stored === null && value === false)) return this.#withExactNumbers(value);
    if (isObject(value) && isObject(now) && isObject(untouched) && isObject(stored))
      return Object.fromEntries(
        Object.entries(value).map(([key, member]) => [key, this.#restored(key, member, now[key], untouched[key], stored[key])]),
      );
    if (Array.isArray(value) && Array.isArray(now) && Array.isArray(stored) && stored.some((row) => isObject(row) && ROW in row))
      return value.map((row: unknown, at) => {
        const sameRow = (rows: unknown): unknown =>
          isObject(row) && ROW in row && Array.isArray(rows) ? rows.find((one) => isObject(one) && one[ROW] === row[ROW]) : undefined;
        return this.#restored('', row, now[at], sameRow(untouched), sameRow(stored));
      });
    return isSame(now, untouched) ? stored : this.#withExactNumbers(value);
  }

  #withExactNumbers(value: unknown): unknown {
    return value === undefined ? value : mapped(value, (_name, part) => this.#exact.get(part) ?? part);
  }
}
