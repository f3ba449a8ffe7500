/**
 * Updates the history's rows of instances that move to or from another partition or cluster in one transaction. Here, at the source, a
 * moved instance and its open rows are ended. Thousands can move at once, so a few statements serve them all.
 */
import { ELEMENT_TYPES } from '../../../../core/protocol/values/process-instance.ts';
import { collections, INSTANCE_STATES, JOB_STATES, USER_TASK_STATES } from '../collections.ts';
import { type Dialect, isAmong, type RowChange } from '../dialect.ts';
import { HAS_MOVES, remember } from '../meta.ts';
import { change, query, type Statements } from '../statements.ts';
import type { ElementCounts } from './element-counts.ts';

const TERMINATED = INSTANCE_STATES.indexOf('TERMINATED');
const BODY = ELEMENT_TYPES.indexOf('MULTI_INSTANCE_BODY');
const DELETED = collections.messageSubscriptions.messageSubscriptionState.enumValues.indexOf('DELETED');

/**
 * How the open rows of an instance end with it: table, changes, column of the time, and what is open. The conditions are written so
 * that they match no index of open rows, which SQLite would read whole.
 */
const ENDS = [
  ['element', `state = ${TERMINATED}, incidents = 0, incident = NULL`, 'ended', '+state = 0'],
  ['incident', 'state = 1', 'resolved', '+state = 0'],
  ['job', `state = ${JOB_STATES.indexOf('CANCELED')}, deadline = NULL`, 'ended', '+ended IS NULL'],
  ['user_task', `state = ${USER_TASK_STATES.indexOf('CANCELED')}`, 'ended', '+ended IS NULL'],
  ['subscription', `state = ${DELETED}`, 'updated', `consumed IS NULL AND state != ${DELETED}`],
] as const;

export class MovedRows {
  #left: RowChange[] = [];
  #arrived: RowChange[] = [];
  #enqueued: RowChange[] = [];

  left(key: number, newKey: bigint, atMs: number): void {
    this.#left.push([key, { moved_to: String(newKey), state: TERMINATED, ended: atMs, incidents: 0 }]);
  }

  arrived(key: number, formerKey: bigint): void {
    this.#arrived.push([key, { moved_from: String(formerKey) }]);
  }

  /** The row of a run (an enqueued job) that has moved here begins at its arrival, so the time of its enqueue needs a column of its own. */
  enqueued(key: number, atMs: number): void {
    this.#enqueued.push([key, { enqueued: atMs }]);
  }

  /** Must run after the rows of the transaction were written, and before the counts are. */
  *write(dialect: Dialect, counts: ElementCounts): Statements<void> {
    if (this.#left.length + this.#arrived.length === 0) return;
    yield remember(HAS_MOVES, 1);
    for (const changes of [this.#arrived, this.#enqueued, this.#left]) if (changes.length > 0) yield* dialect.update('instance', changes);
    if (this.#left.length > 0) yield* this.#endRows(dialect, counts);
    this.clear();
  }

  clear(): void {
    this.#left = [];
    this.#arrived = [];
    this.#enqueued = [];
  }

  *#endRows(dialect: Dialect, counts: ElementCounts): Statements<void> {
    const keys = [JSON.stringify(this.#left.map(([key]) => key))];
    const hasLeft = isAmong(dialect, 'instance');
    // The move's target counts these elements from now on, so here they count as neither active nor canceled.
    for (const row of yield query(`SELECT definition, element FROM element WHERE ${hasLeft} AND +state = 0 AND type != ${BODY}`, keys))
      counts.of({ definition: Number(row['definition']), element: String(row['element']) }).activated--;
    // The target gets the whole journal (the recorded steps) of an open job, so the copy here is deleted.
    const isOfOpenJob = 'EXISTS (SELECT 1 FROM job j WHERE j.key = journal_entry.job AND +j.ended IS NULL)';
    yield change(`DELETE FROM journal_entry WHERE ${hasLeft} AND ${isOfOpenJob}`, keys);
    for (const [table, changes, time, isOpen] of ENDS) {
      const leftAt = `(SELECT i.ended FROM instance i WHERE i.key = ${table}.instance)`;
      yield change(`UPDATE ${table} SET ${changes}, ${time} = ${leftAt} WHERE ${hasLeft} AND ${isOpen}`, keys);
    }
    yield change(`DELETE FROM timer WHERE ${hasLeft}`, keys);
  }
}
