/** Inserts records into the table of the exporter, so that one which PostgreSQL refuses does not keep the others out. */
import type Postgres from 'pg';
import type { BrokerBatch, ExportedRecord } from '../exporter.ts';
import { codeOf, UNTRANSLATABLE_CHARACTER } from '../postgres/errors.ts';
import { asciiJson, storableJson, withHugeNumbersAsText } from './postgres-json.ts';

/** Classes of errors that a value causes, and not the state of the server: "data exception" and "program limit exceeded". */
const OF_A_VALUE = /^(22|54)/;
/** A database in SQL_ASCII answers so to an escape beyond ASCII. */
const NOT_SUPPORTED = '0A000';

export interface RowTarget {
  /** In a transaction. */
  readonly client: Postgres.ClientBase;
  readonly table: string;
  readonly batch: BrokerBatch;
}

/** Halves the records until those that are refused are alone. They get another form, or become dead letters. */
export async function insertRecords(target: RowTarget, records: readonly ExportedRecord[]): Promise<void> {
  const [first] = records;
  if (first === undefined) return;
  let refusal = await tryInsert(target, records);
  if (refusal === undefined) return;
  if (records.length > 1) {
    const half = Math.ceil(records.length / 2);
    await insertRecords(target, records.slice(0, half));
    return await insertRecords(target, records.slice(half));
  }
  const json = withHugeNumbersAsText(storableJson(first.json));
  if (json !== first.json) refusal = await tryInsert(target, [{ ...first, json }]);
  if (codeOf(refusal) === UNTRANSLATABLE_CHARACTER || codeOf(refusal) === NOT_SUPPORTED)
    refusal = await tryInsert(target, [{ ...first, json: asciiJson(json) }]);
  if (refusal !== undefined) target.batch.deadLetter(first, `PostgreSQL refuses it: ${refusal.message}`);
}

/** Resolves with the error if a value is refused; the transaction goes on then. Rejects for any other error. */
async function tryInsert({ client, table, batch }: RowTarget, records: readonly ExportedRecord[]): Promise<Error | undefined> {
  await client.query('SAVEPOINT records');
  try {
    await client.query(
      `INSERT INTO ${table} (partition_id, position, value_type, key, intent, record_type, time, record)
       SELECT $1, position, value_type, key, intent, record_type, to_timestamp(time / 1000.0), record::jsonb FROM
       unnest($2::bigint[], $3::text[], $4::numeric[], $5::text[], $6::text[], $7::float8[], $8::text[])
         AS r (position, value_type, key, intent, record_type, time, record)
       ON CONFLICT DO NOTHING`,
      [
        batch.partition.partitionId,
        records.map(({ position }) => position),
        records.map(({ valueType }) => valueType),
        records.map(({ key }) => key),
        records.map(({ intent }) => intent),
        records.map(({ recordType }) => recordType),
        records.map(({ timestampMs }) => timestampMs),
        records.map(({ json }) => storableJson(json)),
      ],
    );
    return undefined;
  } catch (error) {
    const code = codeOf(error);
    if (!OF_A_VALUE.test(code) && !(code === NOT_SUPPORTED && /unicode|conversion/i.test(String(error)))) throw error;
    await client.query('ROLLBACK TO SAVEPOINT records; RELEASE SAVEPOINT records');
    return error as Error;
  }
}
