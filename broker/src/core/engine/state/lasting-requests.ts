/** The first answers to lasting request ids. Of one that is paged out, memory keeps three numbers. */
import { TenantUse } from '../../protocol/shared-limit.ts';
import { type FirstAnswer, LASTING_REQUEST_KEPT_MS } from '../../protocol/values/lasting-request.ts';
import { DueIndex } from './heap.ts';
import { PagedIndex, PagedRows } from './paged-rows.ts';
import type { Residency } from './residency.ts';
import { Table } from './table.ts';
import type { UndoLog } from './undo-log.ts';

/** The answers of such a period are forgotten together, so that not each needs a record for it. Milliseconds. */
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
