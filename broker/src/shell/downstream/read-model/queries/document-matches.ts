/**
 * Searches documents for the values of a filter. A document is the whole input or result of a run (an enqueued job), stored as one row of
 * JSON. Unlike ordinary variables, its members have no index and no digest (a hash that ignores member order and number format). So
 * documents are scanned once, before the query's statements: for the instances with a wanted scalar, and for the spellings (stored JSON
 * texts) that equal a wanted object or list.
 */
import { jobProcessId } from '../../../../core/protocol/job-definition.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { comparedForms } from '../json-value.ts';
import type { QueryProblem } from '../queries.ts';
import { DOCUMENT_VARIABLES, DOCUMENTS_PER_READ } from '../run-documents.ts';
import { query, type Sql, type Statements } from '../statements.ts';
import { ALL, type DocumentMatches, type FilterContext, isObject, joined, type LooseFilter, type Test } from './conditions.ts';
import { documentRows, mayHaveMember } from './document-sql.ts';
import { filterSql } from './filter-sql.ts';
import { operandForms } from './json-sql.ts';
import { rowsOfFilter, testsOn } from './pack-sql.ts';
import { invalid } from './values.ts';
import { equalScalar, FREQUENT_MATCHES, variableFilters } from './variable-sql.ts';

/** Limit of all texts that equal the objects and lists of a filter, in UTF-16 units. */
const SPELLINGS_LENGTH_MAX = 16 * 1024 * 1024;
/** A cheap substring test rules documents out first. It is used for up to so many objects and lists, with so many words of each. */
const OPERANDS_MAX = 16;
const WORDS_MAX = 8;

const PLAIN = 'coalesce(x.plain, x.value)';

/** `filter` must be valid. Undefined: no document can change its answer. */
export function* documentMatches(context: FilterContext, filter: LooseFilter = {}): Statements<DocumentMatches | QueryProblem | undefined> {
  const isOfVariables = context.collection === 'variables';
  const wanted = variableFilters(filter).map(({ name, value }) => ({ name, tests: testsOn({ value }, 'value') }));
  const allTests = isOfVariables ? valueTests(filter) : wanted.flatMap(({ tests }) => tests);
  if (wanted.length + allTests.length === 0) return undefined;
  const scope = isOfVariables ? yield* rowsOfFilter(documentRows, context.numbers, filter) : documentsOfInstances(context, filter);
  if (scope === undefined) return undefined;
  const instances = new Map<string, string>();
  for (const { name, tests } of wanted) {
    const equal = equalScalar(tests);
    if (equal !== undefined) instances.set(JSON.stringify([name, equal]), yield* instancesWith(scope, name, equal));
  }
  const spellings = yield* spellingsOf(scope, allTests);
  return isProblem<QueryProblem>(spellings) ? spellings : { instances, spellings };
}

function valueTests(filter: LooseFilter): readonly Test[] {
  return [...testsOn(filter, 'value'), ...[filter['$and'], filter['$or']].flat().filter(isObject).flatMap(valueTests)];
}

/** The condition for the documents that can matter. Undefined: the filter selects no run. A migrated run has ordinary variables. */
function documentsOfInstances(context: FilterContext, filter: LooseFilter): Sql | undefined {
  const listed = (name: string) => testsOn(filter, name).flatMap((test) => (test.operator === '$in' ? [test.values] : []))[0];
  const isOfJobs = listed('processDefinitionId')?.some((id) => String(id).startsWith(jobProcessId(''))) ?? true;
  if (context.collection === 'userTasks' || !isOfJobs) return undefined;
  const field = ['processInstanceKey', 'businessId'].find(listed);
  if (field === undefined) return ALL;
  const { text, parameters } = filterSql(context, { [field]: filter[field] }) as Sql;
  return { text: `x.instance IN (SELECT x.key FROM instance x WHERE ${text})`, parameters };
}

function* instancesWith(scope: Sql, name: string, plain: string): Statements<string> {
  const isEqual = { text: `x.name = ? AND ${PLAIN} = ?`, parameters: [name, plain] };
  const { text, parameters } = joined('AND', [scope, mayHaveMember(name, plain), isEqual]);
  const matches = `SELECT x.instance FROM ${DOCUMENT_VARIABLES} x WHERE ${text} LIMIT ${FREQUENT_MATCHES}`;
  const [found] = yield query(`SELECT json_group_array(instance) AS instances FROM (${matches})`, parameters);
  return String(found?.['instances']);
}

function* spellingsOf(scope: Sql, tests: readonly Test[]): Statements<DocumentMatches['spellings'] | QueryProblem> {
  const operands = tests.flatMap((test) => ('values' in test ? test.values.map(operandForms) : [])).filter(({ digest }) => digest !== null);
  const spellings = new Map(operands.map(({ digest }) => [digest, new Set<string>()]));
  if (operands.length === 0) return spellings;
  const { text, parameters } = joined('AND', [scope, operands.length > OPERANDS_MAX ? ALL : joined('OR', operands.map(mayEqual))]);
  const select = `SELECT x.pack, x.key, ${PLAIN} AS spelling FROM ${DOCUMENT_VARIABLES} x WHERE x.pack >= ? AND x.key > ? AND ${text}
    AND substr(${PLAIN}, 1, 1) IN ('{', '[') AND ${PLAIN} NOT IN (SELECT value FROM json_each(?))
    ORDER BY x.pack, x.slot LIMIT ${DOCUMENTS_PER_READ}`;
  for (let after = [0, 0]; ;) {
    const known = JSON.stringify([...spellings.values()].flatMap((texts) => [...texts]));
    if (known.length > SPELLINGS_LENGTH_MAX)
      return invalid('runs have the objects and lists of the filter in too many spellings: ask for fewer at once, or use $like');
    const rows = yield query(select, [...after, ...parameters, known]);
    for (const { pack, key, spelling } of rows) {
      spellings.get(comparedForms(String(spelling)).digest)?.add(String(spelling));
      after = [Number(pack), Number(key)];
    }
    if (rows.length < DOCUMENTS_PER_READ) return spellings;
  }
}

/**
 * A cheap test for values that may equal an operand. Equal JSON values have equally many quotes, and the same words and significant digits
 * outside exponents.
 */
function mayEqual({ plain }: { readonly plain: string }): Sql {
  const words = new Set(plain.replace(/(?<=\d)[eE][+-]?\d+/g, ' ').match(/[a-zA-Z]+|[1-9]+/g));
  const longest = [...words].sort((one, other) => other.length - one.length).slice(0, WORDS_MAX);
  return joined('AND', [
    ...longest.map((word) => ({
      text: `(x.plains IS NOT NULL OR instr(${/\d/.test(word) ? "replace(x.document, '.', '')" : 'x.document'}, ?) > 0)`,
      parameters: [word],
    })),
    { text: `length(${PLAIN}) - length(replace(${PLAIN}, '"', '')) = ?`, parameters: [plain.split('"').length - 1] },
  ]);
}
