/**
 * The first answers to enqueue requests with a lasting request id, one that is deduplicated for at least a day. Of a row that is paged out
 * to the store, memory keeps only three numbers: its key, its deadline and the hash of its digest.
 */
import { TenantUse } from '../../protocol/shared-limit.ts';
import { type FirstAnswer, LASTING_REQUEST_KEPT_MS } from '../../protocol/values/lasting-request.ts';
import { DueIndex } from './heap.ts';
import { PagedIndex, PagedRows } from './paged-rows.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** Deadlines are rounded up to this, so that one record in the log forgets many answers. Milliseconds. */
const PERIOD_MS = 60_000;

export class LastingRequests {
  readonly table: Table<number, FirstAnswer>;
  readonly paged: PagedRows<number, FirstAnswer>;
  readonly byDigest: PagedIndex<string, FirstAnswer>;
  readonly deadlines: DueIndex<FirstAnswer>;
  readonly use = new TenantUse();

  constructor(undoLog: UndoLog, residency: Residency) {
    this.table = new Table('lasting-requests', undoLog);
    this.paged = new PagedRows(this.table, residency, { dateOf: deadlineOf, tenants: { use: this.use, of: ({ tenantId }) => tenantId } });
    this.byDigest = new PagedIndex(this.paged, ({ digest }) => [digest]);
    this.deadlines = new DueIndex(this.table, deadlineOf, this.paged.dates);
  }

  find(digest: string): FirstAnswer | undefined {
    return this.table.get(this.byDigest.first(digest));
  }

  forget(keys: readonly number[]): void {
    this.paged.require(keys.filter((key) => this.paged.has(key)));
    for (const key of keys) this.table.delete(key);
  }
}

function deadlineOf({ atMs }: FirstAnswer): number {
  return Math.ceil((atMs + LASTING_REQUEST_KEPT_MS) / PERIOD_MS) * PERIOD_MS;
}
