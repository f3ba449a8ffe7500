/**
 * Collects the changes that events make to the tables of the history (read model) during one transaction, and writes them together. A row
 * that is created and changed in one transaction is so written once. What only the database knows is looked up in bulk at the write.
 */
import type { Dialect } from '../dialect.ts';
import { indexRunTags } from '../run-tags.ts';
import { change, type SqlValue, type Statement, type Statements } from '../statements.ts';
import { checksumColumn, textChecksum } from '../text-checksums.ts';
import { TimeSums } from '../time-sums/time-sums.ts';
import { hasPacks } from '../variable-packs.ts';
import { ElementCounts, type ElementPlace } from './element-counts.ts';
import { Lookups } from './lookups.ts';
import { MovedRows } from './moved-rows.ts';
import { RowBuffer } from './row-buffer.ts';
import { VariableRows } from './variable-rows.ts';

export interface InstanceRow {
  readonly key: number;
  readonly definition: number;
  readonly process: string;
  readonly parent: number | null;
  readonly parent_element: number | null;
  /** Null for an instance that was not called. */
  readonly root: number | null;
  readonly started: number;
  readonly ended: number | null;
  readonly state: number;
  readonly incidents: number;
  readonly end_unknown: number;
  /** JSON list; null for none. */
  readonly tags: string | null;
  readonly business: string | null;
  /** Ids of sequence flows, each behind a line feed. */
  readonly flows: string;
  /** 1 if a job's result was stored, so that a lost result shows as damage. Only a database with checksums has it. */
  readonly has_result: number | null;
}

export interface ElementRow {
  readonly key: number;
  readonly instance: number;
  readonly scope: number;
  readonly definition: number;
  readonly element: string;
  readonly type: number;
  readonly started: number;
  readonly ended: number | null;
  readonly state: number;
  readonly incidents: number;
  readonly incident: number | null;
}

/** Where an item belongs. Null: it belongs to a definition, such as the timer of a start event. */
export interface Place {
  readonly instance: number | null;
  readonly element_instance: number | null;
  readonly definition: number | null;
  readonly element: string;
}

type Row = Record<string, SqlValue>;

/**
 * A table of items that belong to an element. Its further columns: `common` ones are equal in many rows, `own` ones differ, and `kept` ones
 * keep their value when a snapshot writes the row again.
 */
function placed(table: string, common: readonly string[], own: readonly string[], kept: readonly string[] = []): RowBuffer<Row> {
  return new RowBuffer<Row>(table, {
    own: ['key', 'instance', 'element_instance', ...own],
    common: ['element', 'definition', ...common],
    kept,
  });
}

/** What the creation of an instance says about it. Called instances inherit it. */
export interface Creation {
  readonly business: string | null;
  readonly tags: string | null;
}

/**
 * Most commands of people that are remembered, to link an audit entry to the instance that its command creates. People give few commands,
 * and each is answered within seconds.
 */
const AUDITED_POSITIONS_MAX = 1_000;

/** Limit of the creations that are in memory. */
const CREATIONS_MAX = 1_000;

/** Limit of the element instances whose beginning is in memory. */
const STARTS_MAX = 100_000;

/** {@link Tables.writeEnded} waits for so many ended instances. Fewer would not fill the multi-row statements. */
export const ENDED_INSTANCES_MAX = 256;

/** The tables of one database. Changes are collected until {@link write}. */
export class Tables {
  /** The feature level that records have raised the partition to; undefined once the schema is upgraded to it. */
  level: number | undefined;
  /** The names in the table `meta`, with those that this transaction will add. */
  marks = new Set<string>();
  readonly instances = new RowBuffer<InstanceRow>('instance', {
    own: ['key', 'parent', 'parent_element', 'root', 'started', 'ended', 'business'],
    common: ['definition', 'state', 'process', 'incidents', 'end_unknown', 'tags', 'flows'],
    kept: ['started', 'flows'],
  });
  readonly elements = new RowBuffer<ElementRow>('element', {
    own: ['key', 'instance', 'scope', 'started', 'ended'],
    common: ['element', 'state', 'definition', 'type', 'incidents', 'incident'],
    kept: ['started'],
  });
  readonly variables = new VariableRows();
  readonly incidents = placed('incident', ['type', 'message', 'hash', 'state', 'operation'], ['job', 'created', 'resolved'], ['created']);
  readonly jobs = placed(
    'job',
    [
      'type',
      'worker',
      'state',
      'retries',
      'kind',
      'listener',
      'error_code',
      'error_message',
      'retried',
      'denied',
      'denied_reason',
      'headers',
      'priority',
      'tags',
      'run_state',
    ],
    ['deadline', 'created', 'updated', 'ended'],
    ['created'],
  );
  readonly jobFailures = new RowBuffer<Row>('job_failure', {
    own: ['key', 'instance', 'error_message', 'at'],
    common: ['definition', 'type', 'worker', 'error_code', 'failures'],
  });
  readonly journalEntries = new RowBuffer<Row>('journal_entry', {
    own: ['key', 'instance', 'job', 'name', 'occurrence', 'place', 'started', 'ended', 'value', 'correlation', 'due', 'called'],
    common: ['kind', 'state', 'is_cut', 'failure_type', 'failure_message', 'failure_code', 'target'],
    kept: ['due', 'called'],
  });
  readonly runs = new RowBuffer<Row>('run', { own: ['key', 'instance', 'expires'], common: ['options', 'failed', 'queue'] });
  readonly userTasks = placed(
    'user_task',
    ['state', 'groups', 'users', 'priority', 'form', 'external_form', 'headers'],
    ['assignee', 'due', 'follow_up', 'created', 'ended'],
    ['created'],
  );
  readonly timers = placed('timer', ['repetitions'], ['due']);
  readonly messages = new RowBuffer<Row>('message', {
    own: ['key', 'correlation', 'message_id', 'variables', 'plain', 'digest', 'published', 'deadline'],
    common: ['name', 'state', 'tenant'],
    kept: ['published'],
  });
  readonly subscriptions = placed('subscription', ['name', 'state', 'consumed'], ['correlation', 'updated']);
  readonly correlations = placed('correlation', ['name'], ['subscription', 'message', 'correlation', 'correlated']);
  readonly evaluations = placed(
    'evaluation',
    ['place', 'decision', 'decision_id', 'name', 'version', 'type', 'requirements', 'root_decision', 'state', 'tenant'],
    ['evaluation', 'evaluated', 'failure', 'result', 'plain', 'digest', 'inputs', 'rules'],
  );
  readonly batchOperations = new RowBuffer<Row>('batch_operation', {
    own: ['key', 'total', 'completed', 'failed', 'started', 'ended'],
    common: ['type', 'state', 'process', 'plan', 'started_by', 'tenant'],
    kept: ['started'],
  });
  readonly batchItems = new RowBuffer<Row>('batch_item', {
    own: ['key', 'item', 'instance', 'ended'],
    common: ['operation', 'state', 'error'],
  });
  // Released histories call the table `deed`.
  readonly auditEntries = new RowBuffer<Row>('deed', {
    own: ['key', 'target', 'instance', 'at', 'refusal'],
    common: ['actor', 'value_type', 'intent'],
  });
  readonly #buffers: readonly Pick<VariableRows, 'size' | 'createdKeys' | 'write' | 'clear'>[] = Object.values(this).filter(
    (member) => member instanceof RowBuffer || member === this.variables,
  );
  readonly counts = new ElementCounts();
  readonly moves = new MovedRows();
  readonly sums = new TimeSums();
  readonly #lookups = new Lookups();
  /**
   * The latest creations. The events of their instances follow at once, but perhaps in the next transaction,
   * which may have to be repeated.
   */
  readonly #creations = new Map<number, Creation>();
  /** Positions of the latest commands of people. */
  readonly #auditedPositions = new Set<number>();
  /** When active element instances of earlier transactions began. The others are in the database. */
  readonly #starts = new Map<number, number>();
  /** Instances that have ended since the last write. */
  #ended = new Set<number>();
  /** Instances whose tags the next write enters into the index of runs' tags. */
  #tagged: number[] = [];
  /** Single statements for rare changes, which need no buffer. */
  #added: (Statement | ((dialect: Dialect) => readonly Statement[]))[] = [];
  #addedFirst: Statement[] = [];
  /** Number of the partition in the upper bits of its keys. */
  readonly partition: number;

  constructor(partition: number) {
    this.partition = partition;
  }

  /** Number of rows that were touched since the last {@link write}. */
  get size(): number {
    return this.#buffers.reduce((sum, buffer) => sum + buffer.size, 0);
  }

  /** Keys of the rows that were created since the last {@link write}. Items of batch operations have none of their own. */
  *keys(): Iterable<number> {
    for (const buffer of this.#buffers) if (buffer !== this.batchItems) yield* buffer.createdKeys();
  }

  /** Writes all changes into the current transaction of the database. */
  *write(dialect: Dialect, isSnapshot = false): Statements<void> {
    yield* this.#lookups.resolve(this, dialect);
    // Not for a snapshot of the state: a row that exists already keeps its own start time, which the snapshot does not know.
    if (!isSnapshot) this.#keepStarts();
    if (this.#ended.size > 0 && hasPacks(dialect, this.marks)) yield* this.variables.writeFinal(dialect, this.#ended, true);
    this.#ended = new Set();
    yield* this.#addedFirst.splice(0);
    yield* this.sums.stopwatches.resolve(dialect);
    for (const buffer of this.#buffers) yield* buffer.write(dialect, isSnapshot);
    yield* this.sums.countLeft(dialect);
    yield* this.moves.write(dialect, this.counts);
    yield* this.counts.write(dialect);
    for (const added of this.#added) yield* typeof added === 'function' ? added(dialect) : [added];
    this.#added = [];
    if (this.#tagged.length > 0) yield* indexRunTags(dialect, this.#tagged.splice(0));
    yield* this.sums.write(dialect);
  }

  /**
   * Writes the rows of ended instances early, if there are many. Kept until the end of the transaction, they would leave the processor's
   * caches and be promoted to the garbage collector's old generation.
   */
  *writeEnded(dialect: Dialect): Statements<void> {
    yield* this.variables.documents.writeMany(dialect);
    const ended = this.#ended;
    if (ended.size < ENDED_INSTANCES_MAX) return;
    this.#ended = new Set();
    yield* this.#lookups.inherit(this, dialect);
    yield* this.instances.writeFinal(dialect, (row) => row.ended !== null);
    yield* this.elements.writeFinal(dialect, (row) => ended.has(row.instance));
    yield* this.jobs.writeFinal(dialect, (row) => ended.has(row['instance'] as number));
    yield* this.variables.writeFinal(dialect, ended, hasPacks(dialect, this.marks));
  }

  /** Forgets the changes, because their transaction was not possible. */
  clear(): void {
    for (const buffer of this.#buffers) buffer.clear();
    this.counts.clear();
    this.moves.clear();
    this.sums.clear();
    this.#lookups.clear();
    this.#ended = new Set();
    this.#tagged = [];
    this.#addedFirst = [];
    this.#added = [];
  }

  /** Adds a statement that runs behind all other changes. */
  add(statement: Statement): void {
    this.#added.push(statement);
  }

  /** The same for statements whose SQL depends on the database. */
  addFor(statements: (dialect: Dialect) => readonly Statement[]): void {
    this.#added.push(statements);
  }

  /** Sets the checksum of a text. It must follow an added statement that writes a column that has one. */
  addChecksum(table: string, column: string, key: number, value: SqlValue): void {
    const text = `UPDATE ${table} SET ${checksumColumn(column)} = ? WHERE key = ?`;
    this.addFor(() => (this.variables.hasChecksums ? [change(text, [textChecksum(value), key])] : []));
  }

  /** Adds a statement that runs before all other changes. */
  addFirst(statement: Statement): void {
    this.#addedFirst.push(statement);
  }

  /** An instance that is in the database took a sequence flow. */
  flowTaken(processInstanceKey: number, flowId: string): void {
    this.#lookups.flowTaken(processInstanceKey, flowId);
  }

  /** An instance was created with tags or a business id. Its own event follows, or came before. */
  creation(processInstanceKey: number, creation: Creation): void {
    if (this.instances.created(processInstanceKey) !== undefined) {
      if (creation.tags !== null) this.tagged(processInstanceKey);
      return this.instances.change(processInstanceKey, creation);
    }
    this.#creations.set(processInstanceKey, creation);
    const [oldest] = this.#creations.size > CREATIONS_MAX ? this.#creations.keys() : [];
    if (oldest !== undefined) this.#creations.delete(oldest);
  }

  /** What the creation of an instance said. Undefined: it had neither tags nor a business id. */
  creationOf(processInstanceKey: number): Creation | undefined {
    return this.#creations.get(processInstanceKey);
  }

  /** An instance may have become a run with tags, which the next write enters into their index. */
  tagged(processInstanceKey: number): void {
    this.#tagged.push(processInstanceKey);
  }

  /** A person has given a command. */
  addAuditEntry(position: number, row: Row): void {
    this.auditEntries.create(position, row);
    this.#auditedPositions.add(position);
    const [oldest] = this.#auditedPositions;
    if (this.#auditedPositions.size > AUDITED_POSITIONS_MAX && oldest !== undefined) this.#auditedPositions.delete(oldest);
  }

  /** Whether a person has given the command at this position, not long ago. */
  isAuditEntry(position: number): boolean {
    return this.#auditedPositions.has(position);
  }

  instanceEnded(key: number): void {
    this.#ended.add(key);
  }

  /** An instance was called by another one, and inherits from it. */
  called(key: number, caller: number): void {
    this.#lookups.called(key, caller);
  }

  /** An active element instance becomes one of another element. */
  migrated(elementKey: number, to: ElementPlace): void {
    const { definition, element } = this.elements.written(elementKey) ?? {};
    if (definition === undefined || element === undefined) this.#lookups.migrated(elementKey, to);
    else this.counts.migrated({ definition, element }, to);
  }

  /** An element instance was completed. */
  completed(elementKey: number, place: ElementPlace, atMs: number): void {
    const startedMs = this.elements.created(elementKey)?.started ?? this.#takeStart(elementKey);
    const count = this.counts.of(place);
    count.completed++;
    count.lastCompleted = atMs;
    if (startedMs === undefined) this.#lookups.completed(elementKey, place, atMs);
    else count.completedMs += atMs - startedMs;
  }

  canceled(elementKey: number, place: ElementPlace): void {
    this.#starts.delete(elementKey);
    this.counts.of(place).canceled++;
  }

  /** Most element instances end in the transaction in which they began. The others need their beginning later. */
  #keepStarts(): void {
    for (const { key, started, ended } of this.elements.createdRows()) if (ended === null) this.#starts.set(key, started);
    for (const oldest of this.#starts.keys()) {
      if (this.#starts.size <= STARTS_MAX) return;
      this.#starts.delete(oldest);
    }
  }

  #takeStart(elementKey: number): number | undefined {
    const startedMs = this.#starts.get(elementKey);
    this.#starts.delete(elementKey);
    return startedMs;
  }
}

/** Returns a key for a column; null for none. */
export function keyOrNull(key: number): number | null {
  return key < 0 ? null : key;
}

/** Returns a text for a column; null for an empty one. */
export function textOrNull(text: string): string | null {
  return text === '' ? null : text;
}

/** Returns JSON for a column; null for an empty list or object. */
export function jsonOrNull(value: object): string | null {
  return Object.keys(value).length === 0 ? null : JSON.stringify(value);
}
