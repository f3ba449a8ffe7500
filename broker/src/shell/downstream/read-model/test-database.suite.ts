/** The database that the tests of this folder use: SQLite, or PostgreSQL when `postgres.test.ts` runs them. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { ask } from '../../../../../test/support/postgres-server.ts';
import type { AnyRecord } from '../../../core/protocol/record.ts';
import { type ValueTypeName, valueTypes } from '../../../core/protocol/value-types.ts';
import { SqlDatabase } from './database.ts';
import { openPool, PostgresDatabase, schemaOf } from './postgres-database.ts';
import { type Database, query, type SqlRow, type Statement, type Statements } from './statements.ts';

/** One kind of database. */
interface TestDatabase {
  /** Returns an empty database for the writer of one partition. */
  open(): Promise<Database>;
  /** Returns a value of `--read-model` where no history is yet. */
  place(): Promise<string>;
  /** Deletes the history of a broker that has stopped. */
  lose(place: string, dataDir: string): Promise<void>;
}

const sqlite: TestDatabase = {
  open: () => Promise.resolve(new SqlDatabase(':memory:')),
  place: () => Promise.resolve('sqlite'),
  lose: (_place, dataDir) => Promise.resolve(rmSync(join(dataDir, 'exporters'), { recursive: true })),
};

/** `server`: the address of a database on it. */
function postgres(server: string): TestDatabase {
  let databases = 0;
  const place = async (): Promise<string> => {
    const name = `test_${++databases}`;
    await ask(server, `CREATE DATABASE ${name}`);
    return server.replace(/[^/]*$/, name);
  };
  return {
    async open() {
      const database = new PostgresDatabase(openPool(await place(), 1), schemaOf(1));
      await database.create();
      return database;
    },
    place,
    lose: async (url) => void (await ask(url, `DROP SCHEMA ${schemaOf(1)} CASCADE`)),
  };
}

let current = sqlite;

/** Returns the database of the tests that are read now. */
export function testDatabase(): TestDatabase {
  return current;
}

/** Lets further tests use PostgreSQL. */
export function usePostgres(server: string): void {
  current = postgres(server);
}

/** Returns an event without a position. */
export function event(valueType: ValueTypeName, intent: string, key: number, draft: object): AnyRecord {
  const value = valueTypes[valueType].codec.complete(draft);
  return { recordType: 'EVENT', rejectionType: 'NULL_VAL', sourcePosition: -1, timestampMs: 1, valueType, intent, key, value } as AnyRecord;
}

/** Runs statements, and returns the steps of their plans. */
export function* planOf(statements: Statements<unknown>): Statements<readonly string[]> {
  const steps: string[] = [];
  for (let next = statements.next(); next.done !== true; next = statements.next(yield next.value))
    for (const { detail } of yield query(`EXPLAIN QUERY PLAN ${next.value.text}`, next.value.parameters)) steps.push(String(detail));
  return steps;
}

/** Yields statements, and returns the rows of the last one. */
export function* inOrder(...statements: readonly Statement[]): Statements<readonly SqlRow[]> {
  let rows: readonly SqlRow[] = [];
  for (const statement of statements) rows = yield statement;
  return rows;
}
