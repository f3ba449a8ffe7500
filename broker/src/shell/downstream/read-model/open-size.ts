/** Estimates how much of the history belongs to instances that have not ended. Retention cannot delete that, so it does not count. */
import { type Dialect, isAmong } from './dialect.ts';
import { wholeValueSql } from './long-values.ts';
import { TABLES_OF_INSTANCE } from './schema.ts';
import { query, type Statements } from './statements.ts';

/** Instances that one transaction measures: some milliseconds of work. */
const INSTANCES_PER_SLICE = 1_000;
/**
 * How long a finished estimate is only extended by new instances, in milliseconds per instance. So a large backlog is rarely measured anew.
 */
const VALID_MS_PER_INSTANCE = 1;
/** The most that a long text leaves unused in its pages, in bytes. */
const SLACK_BYTES_MAX = 2_048;

/** The columns that can be long, by table. */
const TEXTS: Readonly<Record<string, readonly string[]>> = {
  instance: ['tags', 'business', 'flows'],
  variable: ['value', 'plain'],
  run_document: ['document', 'plains'],
  journal_entry: ['value', 'failure_message'],
  job: ['headers', 'error_message', 'tags'],
  job_log: ['message'],
  job_phase: ['error_message'],
  incident: ['message'],
};

/** The estimate for one database. It rather errs upwards, because one that is too low deletes what should be kept. */
export class OpenSize {
  #bytes = 0;
  #instances = 0;
  /** Start and key of the last instance that was measured. */
  #last = [-1, -1];
  #validUntilMs: number | undefined;

  /** Measures one more slice. Returns the bytes once all open instances are in them, and undefined until then. */
  *measure(dialect: Dialect, nowMs: number): Statements<number | undefined> {
    if (nowMs > (this.#validUntilMs ?? nowMs)) [this.#bytes, this.#instances, this.#last, this.#validUntilMs] = [0, 0, [-1, -1], undefined];
    const [started = -1, key = -1] = this.#last;
    const found = yield query(
      'SELECT started, key FROM instance WHERE state = 0 AND started >= ? AND (started > ? OR key > ?) ORDER BY started, key LIMIT ?',
      [started, started, key, INSTANCES_PER_SLICE],
    );
    const last = found.at(-1);
    if (last !== undefined) {
      this.#bytes += yield* bytesOf(dialect, JSON.stringify(found.map((row) => Number(row['key']))));
      this.#instances += found.length;
      this.#last = [Number(last['started']), Number(last['key'])];
    }
    if (found.length === INSTANCES_PER_SLICE) return undefined;
    this.#validUntilMs ??= nowMs + VALID_MS_PER_INSTANCE * this.#instances;
    return this.#bytes;
  }
}

/** `keys`: a JSON list of instances. */
function* bytesOf(dialect: Dialect, keys: string): Statements<number> {
  const length = (column: string): string => `coalesce(octet_length(${column}), 0)`;
  let bytes = 0;
  for (const table of ['instance', ...TABLES_OF_INSTANCE]) {
    const isShared = (column: string): boolean => table === 'variable' && column === 'value';
    const lengths = (TEXTS[table] ?? []).map((column) => (isShared(column) ? wholeValueSql('x', length) : length(`x.${column}`)));
    const [sum] = yield query(
      `SELECT sum(${dialect.rowBytes} + n + CASE WHEN n < ${SLACK_BYTES_MAX} THEN n ELSE ${SLACK_BYTES_MAX} END) AS bytes
        FROM (SELECT ${lengths.join(' + ') || 0} AS n FROM ${table} x WHERE ${isAmong(dialect, table === 'instance' ? 'x.key' : 'x.instance')}) t`,
      [keys],
    );
    bytes += Number(sum?.['bytes'] ?? 0);
  }
  return bytes;
}
