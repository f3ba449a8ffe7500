/**
 * The table `time_series`, which names the series for which the history keeps sums by time. An event counts in the series of its tenant, in
 * that of its process and, for a job, in that of its job type within the process. So a query reads few rows however many job types there
 * are, and access rules can select by process.
 */
import { type Dialect, isAmong } from '../dialect.ts';
import { put, query, type SqlValue, type Statements } from '../statements.ts';

/** Series of one partition. Further processes and job types count only for their tenant, until unused series have expired. */
export const SERIES_MAX = 3_000;
/** Further series that only tenants get. */
const TENANT_SERIES_MAX = 1_000;
/** Subjects whose series are remembered. */
const SUBJECTS_MAX = 10_000;

/** What an event is about. */
export interface Subject {
  readonly definition: number;
  /** Of a job. Null for an instance. */
  readonly type: string | null;
}

/** The series in which a subject counts. */
export interface Counted {
  readonly series: readonly number[];
  /** Whether a series is missing because the limit on their number was reached. */
  readonly isIncomplete: boolean;
}

type Names = readonly [tenant: SqlValue, process: SqlValue, type: SqlValue];

const nameOf = ({ definition, type }: Subject): string => (type === null ? `${definition}` : `${definition} ${type}`);

/** Caches the table. After a failed transaction, or a deletion of series, create a new instance. */
export class Series {
  #keys: Map<string, number> | undefined;
  readonly #used = new Set<number>();
  #firstFree = 0;
  readonly #subjects = new Map<string, Counted>();

  /** Returns the series of each subject, and creates those that are missing. A subject without a definition has none. */
  *of(dialect: Dialect, subjects: readonly Subject[]): Statements<readonly (Counted | undefined)[]> {
    if (this.#subjects.size > SUBJECTS_MAX) this.#subjects.clear();
    const unknown = subjects.filter((subject) => !this.#subjects.has(nameOf(subject)));
    if (unknown.length > 0) yield* this.#learn(dialect, unknown);
    return subjects.map((subject) => this.#subjects.get(nameOf(subject)));
  }

  *#learn(dialect: Dialect, subjects: readonly Subject[]): Statements<void> {
    const keys = this.#keys ?? (yield* this.#read());
    const wanted = JSON.stringify(subjects.map(({ definition }) => definition));
    const rows = yield query(`SELECT key, tenant, process FROM definition WHERE ${isAmong(dialect, 'key')}`, [wanted]);
    const definitions = new Map(rows.map((row) => [Number(row['key']), row]));
    for (const subject of subjects) {
      const { tenant = null, process = null } = definitions.get(subject.definition) ?? {};
      if (process === null) continue;
      const all: Names[] = [
        [tenant, null, null],
        [tenant, process, null],
      ];
      if (subject.type !== null) all.push([tenant, process, subject.type]);
      const series: number[] = [];
      for (const names of all) {
        const key = keys.get(JSON.stringify(names)) ?? (yield* this.#create(keys, names));
        if (key !== undefined) series.push(key);
      }
      this.#subjects.set(nameOf(subject), { series, isIncomplete: series.length < all.length });
    }
  }

  *#read(): Statements<Map<string, number>> {
    const keys = new Map<string, number>();
    for (const { key, tenant, process, type } of yield query('SELECT key, tenant, process, type FROM time_series')) {
      keys.set(JSON.stringify([tenant, process, type]), Number(key));
      this.#used.add(Number(key));
    }
    this.#keys = keys;
    return keys;
  }

  *#create(keys: Map<string, number>, names: Names): Statements<number | undefined> {
    const [tenant, process, type] = names;
    if (this.#used.size >= SERIES_MAX + (process === null ? TENANT_SERIES_MAX : 0)) return undefined;
    while (this.#used.has(this.#firstFree)) this.#firstFree++;
    const key = this.#firstFree;
    this.#used.add(key);
    keys.set(JSON.stringify(names), key);
    yield put('time_series', ['key'], { key, tenant, process, type });
    return key;
  }
}
