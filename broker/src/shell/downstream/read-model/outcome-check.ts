/**
 * A checksum cannot show that a row is missing, or that a state has changed. So the outcome of an instance is compared with what
 * else the history says: its end time, and whether a result was stored.
 */
import { RESULT_VARIABLE } from '../../../core/protocol/job-definition.ts';
import { IS_INPUT } from './run-documents.ts';
import { damageError } from './sqlite-texts.ts';
import { query, type Sql, type Statements } from './statements.ts';
import { PACKED_VARIABLES } from './variable-packs.ts';

const resultIn = (variables: string): string =>
  `EXISTS (SELECT 1 FROM ${variables} v WHERE v.instance = x.key AND +v.scope = x.key AND +v.name = '${RESULT_VARIABLE}')`;

const HAS_DOCUMENT = `EXISTS (SELECT 1 FROM run_document p WHERE p.instance = x.key AND NOT ${IS_INPUT})`;

const isSound = (hasDocuments: boolean): string => `x.state IN (0, 1, 2) AND (x.state = 0) = (x.ended IS NULL)
  AND (x.has_result IS NULL OR ${hasDocuments ? HAS_DOCUMENT : 'FALSE'} OR ${resultIn('variable')} OR ${resultIn(PACKED_VARIABLES)})`;

/** Throws SQLITE_CORRUPT if an instance `x` that meets the condition contradicts itself. The database must have checksums. */
export function* checkOutcomes({ text, parameters }: Sql, hasDocuments: boolean): Statements<void> {
  const damaged = yield query(`SELECT 1 FROM instance x WHERE ${text} AND (${isSound(hasDocuments)}) IS NOT TRUE LIMIT 1`, parameters);
  if (damaged.length > 0) throw damageError('an instance has lost its state or its result');
}
