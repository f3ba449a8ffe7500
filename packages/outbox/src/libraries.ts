/**
 * Lets the outbox run SQL on the application's own transaction or database client, without importing its library. Each library is
 * recognized by the name of its method. test/features/outbox/libraries tests each one.
 */
import { randomUUID } from 'node:crypto';
import { invalid, type Queryable } from './table.ts';

/** A transaction or a client of pg or TypeORM (`query`), Prisma, Kysely, Knex, postgres.js or Drizzle. */
export type Database =
  | Queryable
  | { $queryRawUnsafe(text: string, ...values: string[]): PromiseLike<unknown> }
  | { executeQuery(query: never): PromiseLike<unknown> }
  | { raw(text: string, values: string[]): PromiseLike<unknown> }
  | { unsafe(text: string, values: string[]): PromiseLike<unknown> }
  | { execute(text: string): PromiseLike<unknown> };

/** Our statements use each parameter once, and in order. */
const PARAMETER = /\$(\d)/g;

/** The arguments of each library's method. Kysely's transactions have `execute`, too, so the order counts. */
const ARGUMENTS: Readonly<Record<string, (text: string, values: string[]) => unknown[]>> = {
  query: (text, values) => [text, values],
  $queryRawUnsafe: (text, values) => [text, ...values],
  executeQuery: (sql, parameters) => [
    { sql, parameters, query: { kind: 'RawNode', sqlFragments: [sql], parameters: [] }, queryId: { queryId: randomUUID() } },
  ],
  raw: (text, values) => [text.replace(PARAMETER, '?'), values],
  unsafe: (text, values) => [text, values],
  // Drizzle takes parameters only in an instance of its own class, so the values are inlined as literals.
  execute: (text, values) => [text.replace(PARAMETER, (_all, number: string) => literalOf(values[Number(number) - 1] ?? ''))],
};

/** Lets a relay use the client of an ORM as its `pool`. Throws MillraceError INVALID_ARGUMENT for an object of no known library. */
export function asQueryable(database: Database): Queryable {
  const methods = Object(database) as Readonly<Record<string, (...given: unknown[]) => PromiseLike<unknown>>>;
  const found = Object.entries(ARGUMENTS).find(([name]) => typeof methods[name] === 'function');
  if (found === undefined)
    throw invalid(
      'Expected a transaction of pg, postgres.js, Prisma, Drizzle, Kysely, Knex or TypeORM, or an object with query(text, values)',
    );
  const [name, argumentsOf] = found;
  return { query: async (text, values) => ({ rows: rowsOf(await methods[name]?.(...argumentsOf(text, values))) }) };
}

/** Base64 has no character that could end the literal. */
function literalOf(value: string): string {
  return `convert_from(decode('${Buffer.from(value).toString('base64')}', 'base64'), 'UTF8')`;
}

/** ORMs resolve with the rows themselves, or with a list that begins with them. */
function rowsOf(result: unknown): readonly unknown[] {
  if (Array.isArray(result)) return Array.isArray(result[0]) ? result[0] : result;
  return (result as { readonly rows?: readonly unknown[] } | undefined)?.rows ?? [];
}
