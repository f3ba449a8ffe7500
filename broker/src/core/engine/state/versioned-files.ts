/** Versioned definitions other than processes: the tables of forms and linked files, and the version index that decisions use, too. */
import { GroupIndex } from './group-index.ts';
import { Table } from './table.ts';
import type { TableName } from './tables.ts';
import type { UndoLog } from './undo-log.ts';

/** What a version of a definition is found by. */
export interface VersionName {
  readonly tenantId: string;
  readonly id: string;
  readonly version: number;
  /** Empty when absent. */
  readonly versionTag: string;
  readonly deploymentKey: number;
}

/**
 * A derived index of versioned definitions (forms, decisions, requirements graphs): by tenant and
 * id, by version, tag and deployment. It watches its table.
 */
export class VersionIndex<R extends object> {
  readonly #table: Table<number, R>;
  readonly #nameOf: (row: R) => VersionName;
  readonly #byId = new GroupIndex<string, number>();

  constructor(table: Table<number, R>, nameOf: (row: R) => VersionName) {
    this.#table = table;
    this.#nameOf = nameOf;
    table.watch((key, before, after) => {
      if (before !== undefined) this.#byId.remove(groupOf(nameOf(before)), key);
      if (after !== undefined) this.#byId.add(groupOf(nameOf(after)), key);
    });
  }

  /** The version with the highest number. */
  latest(tenantId: string, id: string): R | undefined {
    return this.#best(tenantId, id, () => true);
  }

  /** The latest version that carries a version tag. */
  tagged(tenantId: string, id: string, versionTag: string): R | undefined {
    return this.#best(tenantId, id, (name) => name.versionTag === versionTag);
  }

  /** The version that came with a deployment. */
  deployedWith(tenantId: string, id: string, deploymentKey: number): R | undefined {
    return this.#best(tenantId, id, (name) => name.deploymentKey === deploymentKey);
  }

  #best(tenantId: string, id: string, fits: (name: VersionName) => boolean): R | undefined {
    let best: R | undefined;
    let highest = 0;
    let bestKey = 0;
    for (const key of this.#byId.keys(groupOf({ tenantId, id }))) {
      const row = this.#table.get(key);
      if (row === undefined) continue;
      const name = this.#nameOf(row);
      // After the upgrade of old data, a version can arrive again under a new key (`commands/raise-old-data.ts`). The newer key counts.
      if ((name.version - highest || key - bestKey) < 0 || !fits(name)) continue;
      best = row;
      bestKey = key;
      highest = name.version;
    }
    return best;
  }
}

function groupOf({ tenantId, id }: Pick<VersionName, 'tenantId' | 'id'>): string {
  return `${tenantId}\n${id}`;
}

/** What the record of every such file says. */
export interface FileValue extends Omit<VersionName, 'id'> {
  readonly resourceName: string;
  readonly checksum: string;
  readonly resource: Uint8Array;
  readonly duplicate: boolean;
}

/** One version of a file. */
export interface FileRow<V extends FileValue> {
  readonly value: V;
}

/** Highest version number used for an id since the first version that is still there. */
export interface HighestVersionRow {
  readonly highest: number;
}

/** The two tables of a kind: its versions, and the highest version number of each id. */
export interface FileTables {
  readonly files: TableName;
  readonly highest: TableName;
}

/**
 * Files of one kind that are deployed whole, in versions (forms, files that jobs link to): by key,
 * by id and version, by version tag and deployment.
 */
export class VersionedFiles<V extends FileValue> {
  readonly table: Table<number, FileRow<V>>;
  readonly highest: Table<string, HighestVersionRow>;
  readonly versions: VersionIndex<FileRow<V>>;
  readonly #idOf: (value: V) => string;

  constructor(undoLog: UndoLog, { files, highest }: FileTables, idOf: (value: V) => string) {
    this.table = new Table(files, undoLog);
    this.highest = new Table(highest, undoLog);
    this.#idOf = idOf;
    this.versions = new VersionIndex(this.table, ({ value }) => ({
      tenantId: value.tenantId,
      id: idOf(value),
      version: value.version,
      versionTag: value.versionTag,
      deploymentKey: value.deploymentKey,
    }));
  }

  get(key: number): FileRow<V> | undefined {
    return this.table.get(key);
  }

  /**
   * The number the next version of an id gets: numbers begin again only when no version is left.
   */
  nextVersion(tenantId: string, id: string): number {
    return (this.highest.get(`${tenantId}\n${id}`)?.highest ?? 0) + 1;
  }

  /** A new partition may get an older version after a newer one. */
  put(key: number, value: V): void {
    this.table.put(key, { value });
    const name = `${value.tenantId}\n${this.#idOf(value)}`;
    if (value.version > (this.highest.get(name)?.highest ?? 0)) this.highest.put(name, { highest: value.version });
  }

  delete(key: number): void {
    const row = this.table.get(key);
    if (row === undefined) return;
    this.table.delete(key);
    const { tenantId } = row.value;
    const id = this.#idOf(row.value);
    if (this.versions.latest(tenantId, id) === undefined) this.highest.delete(`${tenantId}\n${id}`);
  }
}
