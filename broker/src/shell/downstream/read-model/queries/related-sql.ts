/** Fields of filters that are no columns of their collection: they select items by other rows. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { type CollectionName, collections } from '../collections.ts';
import type { QueryProblem } from '../queries.ts';
import {
  ALL,
  type FilterContext,
  joined,
  type LooseFilter,
  NOTHING,
  not,
  type Result,
  type Test,
  testsOf,
  within,
  wrapped,
} from './conditions.ts';
import { conditionSql, testSql } from './field-sql.ts';
import { invalid, namedField } from './values.ts';
import { variablesSql } from './variable-sql.ts';

/** Fields of one collection, and their conditions. */
interface RelatedFields {
  readonly names: readonly string[];
  readonly sql: (context: FilterContext, filter: LooseFilter) => readonly Result[];
}

export const relatedFields: { readonly [C in CollectionName]?: RelatedFields } = {
  incidents: {
    names: ['ancestorProcessInstanceKey', 'ancestorElementInstanceKey'],
    sql: (context, filter) => [
      ...ancestorSql(context, filter, 'ancestorProcessInstanceKey', belowInstances),
      ...ancestorSql(context, filter, 'ancestorElementInstanceKey', belowElements),
    ],
  },
  processInstances: {
    names: ['variables', 'errorMessage', 'incidentErrorHashCode', 'elementId', 'elementInstanceState', 'hasElementInstanceIncident'],
    sql: instanceSql,
  },
  runs: { names: ['variables'], sql: (context, { variables }) => variablesSql(context, 'x.key', 'instance', variables) },
  userTasks: {
    names: ['candidateGroup', 'candidateUser', 'processInstanceVariables', 'localVariables'],
    sql: (context, { candidateGroup, candidateUser, processInstanceVariables, localVariables }) => [
      memberSql(context, 'x.groups', 'candidateGroup', candidateGroup),
      memberSql(context, 'x.users', 'candidateUser', candidateUser),
      ...variablesSql(context, 'x.instance', 'instance', processInstanceVariables),
      ...variablesSql(context, 'x.element_instance', 'scope', localVariables),
    ],
  },
};

/** A condition on the members of a list: one of them meets it, and none is excluded by `$neq` or `$notIn`. */
function memberSql(context: FilterContext, list: string, name: string, condition: unknown): Result {
  const field = { name: `userTasks.${name}`, field: collections.userTasks.assignee };
  const tests = condition === undefined ? [] : testsOf(field.name, condition);
  if (isProblem<QueryProblem>(tests)) return tests;
  // An empty list is one missing member.
  const some = (wanted: readonly Test[]): Result =>
    within(
      `SELECT 1 FROM ${context.dialect.items(`coalesce(${list}, '[null]')`)}`,
      joined(
        'AND',
        wanted.map((test) => testSql(context, field, 'm.value', test)),
      ),
    );
  const positive = tests.filter(({ operator }) => operator !== '$notIn');
  const negative = tests.flatMap((test) => (test.operator === '$notIn' ? [not(some([{ operator: '$in', values: test.values }]))] : []));
  return joined('AND', [positive.length === 0 ? ALL : some(positive), ...negative]);
}

/** Conditions of instances on their incidents, elements and variables. */
function instanceSql(context: FilterContext, filter: LooseFilter): readonly Result[] {
  const incident = { errorMessage: 'c.message', incidentErrorHashCode: 'c.hash' };
  const element = { elementId: 'e.element', elementInstanceState: 'e.state', hasElementInstanceIncident: 'e.incidents > 0' };
  // Few instances have an incident or an active element, and they have indexes of their own.
  const isActive = filter['elementInstanceState'] === 'ACTIVE' ? 'x.state = 0' : undefined;
  return [
    ...variablesSql(context, 'x.key', 'instance', filter['variables']),
    ...rowSql(context, filter, incident, { from: 'incident c', on: 'c.instance = x.key AND c.state = 0', implies: 'x.incidents > 0' }),
    ...rowSql(context, filter, element, { from: 'element e', on: 'e.instance = x.key', implies: isActive }),
  ];
}

/** Rows of an instance. `implies`: what is true of every instance that has a matching one. */
interface Rows {
  readonly from: string;
  readonly on: string;
  readonly implies: string | undefined;
}

/** One and the same row meets the conditions on all `columns`. `$exists: false` asks that there is no row. */
function rowSql(context: FilterContext, filter: LooseFilter, columns: Readonly<Record<string, string>>, rows: Rows): readonly Result[] {
  const has = (conditions: readonly Result[]): Result =>
    within(`SELECT 1 FROM ${rows.from}`, joined('AND', [{ text: rows.on, parameters: [] }, ...conditions]));
  const parts: Result[] = [];
  const conditions: Result[] = [];
  for (const [name, sql] of Object.entries(columns)) {
    const field = namedField('processInstances', name);
    const tests = field === undefined || filter[name] === undefined ? [] : testsOf(field.name, filter[name]);
    if (isProblem<QueryProblem>(tests)) return [tests];
    for (const test of tests)
      if (test.operator === '$exists' && !test.exists) parts.push(not(has([])));
      else if (field !== undefined) conditions.push(testSql(context, field, sql, test));
  }
  if (conditions.length === 0) return parts;
  return [...parts, rows.implies === undefined ? ALL : { text: rows.implies, parameters: [] }, has(conditions)];
}

/** `below` gets a function that returns the condition on a column with the keys of the ancestors. */
function ancestorSql(
  context: FilterContext,
  filter: LooseFilter,
  name: 'ancestorProcessInstanceKey' | 'ancestorElementInstanceKey',
  below: (isAncestor: (sql: string) => Result) => Result,
): readonly Result[] {
  if (filter[name] === undefined) return [];
  const field = { name: `incidents.${name}`, field: collections.incidents[name] };
  const tests = testsOf(field.name, filter[name]);
  if (isProblem<QueryProblem>(tests)) return [tests];
  if (tests.some(({ operator }) => operator !== '$in')) return [invalid(`${field.name} has another operator than $eq and $in: use these`)];
  return [tests.length === 0 ? NOTHING : below((sql) => conditionSql(context, field, sql, filter[name]))];
}

/** Incidents of some instances, and of all that they called. `first`: a SELECT of their keys up to its condition. */
function inTree(first: string, condition: Result): Result {
  const called = 'SELECT c.key FROM tree JOIN instance c ON c.parent = tree.key';
  return wrapped(`x.instance IN (WITH RECURSIVE tree (key) AS (${first} WHERE `, condition, ` UNION ${called}) SELECT key FROM tree)`);
}

function belowInstances(isAncestor: (sql: string) => Result): Result {
  return inTree('SELECT a.key FROM instance a', isAncestor('a.key'));
}

/** No index leads from a scope to its elements, so each incident of the tree looks upwards. */
function belowElements(isAncestor: (sql: string) => Result): Result {
  const around = `WITH RECURSIVE around (key) AS (SELECT x.element_instance UNION ALL SELECT coalesce(e.scope, p.parent_element)
    FROM around LEFT JOIN element e ON e.key = around.key LEFT JOIN instance p ON p.key = around.key WHERE around.key IS NOT NULL)
    SELECT 1 FROM around`;
  return joined('AND', [inTree('SELECT a.instance FROM element a', isAncestor('a.key')), within(around, isAncestor('around.key'))]);
}
