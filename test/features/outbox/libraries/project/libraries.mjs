/** Opens each library as an application does. `try.ts` has the type of the result. */
import { PrismaPg } from '@prisma/adapter-pg';
import { PrismaClient } from '@prisma/client';
import { drizzle } from 'drizzle-orm/node-postgres';
import { drizzle as drizzleOnPostgresJs } from 'drizzle-orm/postgres-js';
import knex from 'knex';
import { CamelCasePlugin, Kysely, PostgresDialect } from 'kysely';
import pg from 'pg';
import postgres from 'postgres';
import { DataSource } from 'typeorm';

export const libraries = {
  Prisma(url) {
    const root = new PrismaClient({ adapter: new PrismaPg({ connectionString: url }) });
    return { root, transaction: (work) => root.$transaction(work, { maxWait: 60_000, timeout: 60_000 }), close: () => root.$disconnect() };
  },
  'Drizzle on pg'(url) {
    const root = drizzle(url);
    return { root, transaction: (work) => root.transaction(work), close: () => root.$client.end() };
  },
  'Drizzle on postgres.js'(url) {
    const root = drizzleOnPostgresJs(postgres(url, { prepare: false }));
    return { root, transaction: (work) => root.transaction(work), close: () => root.$client.end() };
  },
  Kysely(url) {
    const dialect = new PostgresDialect({ pool: new pg.Pool({ connectionString: url }) });
    const root = new Kysely({ dialect, plugins: [new CamelCasePlugin()] });
    return { root, transaction: (work) => root.transaction().execute(work), close: () => root.destroy() };
  },
  Knex(url) {
    const root = knex({ client: 'pg', connection: url });
    return { root, transaction: (work) => root.transaction(work), close: () => root.destroy() };
  },
  async TypeORM(url) {
    const source = await new DataSource({ type: 'postgres', url }).initialize();
    return { root: source.manager, transaction: (work) => source.transaction(work), close: () => source.destroy() };
  },
  'postgres.js'(url) {
    const root = postgres(url, { prepare: false, transform: postgres.camel });
    return { root, transaction: (work) => root.begin(work), close: () => root.end() };
  },
};
