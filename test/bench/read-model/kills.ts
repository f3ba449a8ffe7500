/**
 * Kills a broker while it works, again and again, and looks for instances that the read model lost or has
 * twice. With PostgreSQL, the server is killed, too.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { databasePath } from '../../../broker/src/shell/downstream/read-model/copy/database-files.ts';
import { SqlDatabase } from '../../../broker/src/shell/downstream/read-model/database.ts';
import { openPool, PostgresDatabase, schemaOf } from '../../../broker/src/shell/downstream/read-model/postgres-database.ts';
import { type Database, query, type SqlRow, type Statements } from '../../../broker/src/shell/downstream/read-model/statements.ts';
import { startBrokerProcess } from '../../support/broker-process.ts';
import { startPostgres } from '../../support/postgres-server.ts';
import { caughtUp, Load } from './load.ts';

/** How long a broker works before it is killed: somewhere in this span, ms. */
const LIFE_MS = { least: 500, most: 4_000 };
/** Longest time without the database, ms. */
const DOWN_MS_MAX = 2_000;
const IN_FLIGHT = 32;

/** What was found after all kills. */
export interface KillReport {
  readonly rounds: number;
  readonly instances: number;
  /** The broker acknowledged them, and the read model does not have them. */
  readonly missing: number;
  /** Finished instances whose elements or variables are not complete. */
  readonly incomplete: number;
  /** Elements that were counted more or less often than they ran. */
  readonly miscounted: number;
}

/** Where the history is. */
interface Place {
  /** Value of `--read-model`. */
  readonly name: string;
  /** Kills the server, and starts it again after a moment. */
  kill(): Promise<void>;
  open(): Database;
  stop(): Promise<void>;
}

async function placeOf(kind: 'sqlite' | 'postgres', folder: string): Promise<Place> {
  if (kind === 'sqlite') {
    const open = (): Database => new SqlDatabase(databasePath(join(folder, 'exporters', 'read-model'), 1));
    return { name: kind, kill: () => Promise.resolve(), open, stop: () => Promise.resolve() };
  }
  const server = await startPostgres(`${folder}-postgres`);
  return {
    name: server.url,
    async kill() {
      await server.crash();
      await wait(Math.random() * DOWN_MS_MAX);
      await server.restart();
    },
    open: () => new PostgresDatabase(openPool(server.url, 1), schemaOf(1)),
    async stop() {
      await server.stop();
      rmSync(`${folder}-postgres`, { recursive: true, force: true });
    },
  };
}

/** `folder` is empty. All instances are completed in the end. */
export async function killRounds(folder: string, rounds: number, kind: 'sqlite' | 'postgres'): Promise<KillReport> {
  const acknowledged = new Set<string>();
  const place = await placeOf(kind, folder);
  const flags = ['--rest-port', '0', '--read-model', place.name];
  for (let round = 0; round < rounds; round++) {
    const broker = await startBrokerProcess(folder, flags);
    const load = await Load.open(broker);
    const creating = Array.from({ length: IN_FLIGHT }, async () => {
      try {
        for (;;) acknowledged.add(await load.create(acknowledged.size));
      } catch {
        // The broker was killed. Nobody knows what became of this instance.
      }
    });
    const killed = wait(Math.random() * LIFE_MS.most).then(() => place.kill());
    await wait(LIFE_MS.least + Math.random() * (LIFE_MS.most - LIFE_MS.least));
    await broker.kill();
    await killed;
    await load.close();
    await Promise.all(creating);
  }
  const broker = await startBrokerProcess(folder, flags);
  const load = await Load.open(broker);
  for (let open = 1; open > 0; await wait(500)) {
    await caughtUp(broker);
    open = (await load.client.statistics('jobs')).items.reduce((sum, { waiting }) => sum + waiting, 0);
  }
  await load.close();
  await broker.stop();
  const database = place.open();
  const report = await inspect(database, acknowledged);
  await database.close();
  await place.stop();
  return { rounds, ...report };
}

function* rowsOf(text: string): Statements<readonly SqlRow[]> {
  return yield query(text);
}

async function inspect(database: Database, acknowledged: ReadonlySet<string>): Promise<Omit<KillReport, 'rounds'>> {
  const rows = (text: string): Promise<readonly SqlRow[]> => database.read(rowsOf(text));
  const count = async (sql: string): Promise<number> => Number((await rows(`SELECT count(*) AS count FROM (${sql}) found`))[0]?.['count']);
  const known = new Set((await rows('SELECT key FROM instance')).map(({ key }) => String((1n << 51n) + BigInt(Number(key)))));
  const packed = '(SELECT coalesce(sum(size), 0) FROM variable_pack p WHERE p.instance = i.key)';
  return {
    instances: known.size,
    missing: [...acknowledged].filter((key) => !known.has(key)).length,
    incomplete: await count(`SELECT 1 FROM instance i WHERE i.state != 1
      OR (SELECT count(*) FROM element e WHERE e.instance = i.key AND e.state = 1) != 3
      OR (SELECT count(*) FROM variable v WHERE v.instance = i.key) + ${packed} != 3`),
    miscounted: await count(`SELECT 1 FROM element_count c WHERE c.activated != c.completed
      OR c.completed != (SELECT count(*) FROM element e WHERE e.definition = c.definition AND e.element = c.element)`),
  };
}
