/** What a filter means, said without SQL: it looks at all items, one by one. */
import { type CollectionName, collections } from '../../../broker/src/shell/downstream/read-model/collections.ts';
import type { ItemField } from '../../../broker/src/shell/downstream/read-model/field.ts';

export type Members = Readonly<Record<string, unknown>>;
/** All items of a history. */
export type World = Readonly<Record<CollectionName, readonly Members[]>>;
type Kind = ItemField<unknown>['kind'];

const JSON_FIELDS = ['variables.value', 'messages.variables', 'decisionInstances.result'];
const TOKENS = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;
/** All numbers of the tests are whole when they are multiplied by 10 to this power. */
const SCALE = 600;

export function fieldsOf(collection: CollectionName): Readonly<Record<string, ItemField<unknown>>> {
  return collections[collection];
}

/** Returns the kind by which a field is compared. */
export function kindOf(collection: CollectionName, name: string): Kind {
  const kind = fieldsOf(collection)[name]?.kind ?? 'text';
  return kind === 'json' && !JSON_FIELDS.includes(`${collection}.${name}`) ? 'text' : kind;
}

export function matches(world: World, collection: CollectionName, item: Members, filter: Members): boolean {
  const { $or = [], $and = [], ...fields } = filter as { readonly $or?: readonly Members[]; readonly $and?: readonly Members[] };
  const inner = (one: Members): boolean => matches(world, collection, item, one);
  const isMet = ([name, condition]: [string, unknown]): boolean =>
    related(world, collection, item, name, condition, fields) ??
    meets(kindOf(collection, name), valueOf(world, collection, item, name), condition);
  return ($or.length === 0 || $or.some(inner)) && $and.every(inner) && Object.entries(fields).every(isMet);
}

function operatorsOf(condition: unknown): [string, unknown][] {
  return typeof condition === 'object' && condition !== null ? Object.entries(condition) : [['$eq', condition]];
}

function meets(kind: Kind, value: unknown, condition: unknown): boolean {
  if (kind === 'list') return (condition as readonly string[]).every((one) => (value as readonly string[]).includes(one));
  const own = kind === 'map' ? JSON.stringify(value).replace(/^\{\}$/, '') || null : value;
  return operatorsOf(condition).every(([operator, operand]) => passes(kind, own, operator, operand));
}

function passes(kind: Kind, value: unknown, operator: string, operand: unknown): boolean {
  const equals = (one: unknown): boolean =>
    value === null || (one === null && kind !== 'json') ? value === one : order(kind, value, one) === 0;
  if (operator === '$exists') return (value !== null) === operand;
  if (operator === '$eq' || operator === '$neq') return equals(operand) === (operator === '$eq');
  if (Array.isArray(operand)) return operand.length === 0 || operand.some(equals) === (operator === '$in');
  if (value === null) return false;
  if (operator === '$like') return spellings(kind, String(value)).some((text) => patternOf(String(operand)).test(text));
  const difference = order(kind, value, operand);
  return { $gt: difference > 0, $gte: difference >= 0, $lt: difference < 0, $lte: difference <= 0 }[operator] ?? false;
}

/** NaN: the values are different, and have no order. */
function order(kind: Kind, value: unknown, operand: unknown): number {
  if (kind === 'key' || kind === 'integer') return Number(BigInt(String(value)) - BigInt(String(operand)));
  if (kind === 'date') return Date.parse(String(value)) - Date.parse(String(operand).replace(/\[.*\]$/, ''));
  if (kind !== 'json') return Buffer.compare(Buffer.from(String(value)), Buffer.from(String(operand)));
  const [left, right] = [exactValue(String(value)), exactValue(String(operand))];
  if (typeof left === 'bigint' && typeof right === 'bigint') return Math.sign(Number(left - right));
  if (typeof left === 'string' && typeof right === 'string')
    return order('text', JSON.stringify(left).slice(1, -1), JSON.stringify(right).slice(1, -1));
  return sortedText(left) === sortedText(right) ? 0 : Number.NaN;
}

/** Reads JSON with all digits of its numbers. A text that is no JSON is a string. */
function exactValue(json: string): unknown {
  try {
    JSON.parse(json);
  } catch {
    return json;
  }
  const marked = json.replace(TOKENS, (token) => (token.startsWith('"') ? token : `{"number":"${token}"}`));
  return JSON.parse(marked, (_name, value: { readonly number?: string } | null) =>
    value?.number === undefined ? value : scaled(value.number),
  );
}

function scaled(number: string): bigint {
  const [digits = '', exponent = '0'] = number.split(/e/i);
  const [whole = '', fraction = ''] = digits.split('.');
  return BigInt(whole + fraction) * 10n ** BigInt(SCALE + Number(exponent) - fraction.length);
}

function sortedText(value: unknown): string {
  if (typeof value !== 'object' || value === null) return `${typeof value} ${JSON.stringify(String(value))}`;
  const members = Object.entries(value).map(([name, part]) => `${JSON.stringify(name)}:${sortedText(part)}`);
  return `${Array.isArray(value) ? 'list' : 'object'}(${members.sort().join()})`;
}

/** A pattern may fit JSON as it was sent, or with plain strings; a number, in plain decimal digits. */
function spellings(kind: Kind, text: string): readonly string[] {
  if (kind !== 'json') return [text];
  const value = exactValue(text);
  if (typeof value !== 'bigint')
    return [text, text.replace(TOKENS, (token) => (token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : token))];
  const digits = String(value < 0n ? -value : value).padStart(SCALE + 1, '0');
  return [text, `${value < 0n ? '-' : ''}${digits.slice(0, -SCALE)}.${digits.slice(-SCALE)}`.replace(/\.?0*$/, '')];
}

function patternOf(like: string): RegExp {
  const parts = like.match(/\\.|./gsu) ?? [];
  const plain = (part: string): string => `\\u{${Array.from(part).at(-1)?.codePointAt(0)?.toString(16)}}`;
  return new RegExp(`^${parts.map((part) => (part === '*' ? '.*' : part === '?' ? '.' : plain(part))).join('')}$`, 'su');
}

function having(items: readonly Members[], name: string, value: unknown): readonly Members[] {
  return items.filter((item) => item[name] === value);
}

/** The value of a field, also of one that only filters have. */
export function valueOf(world: World, collection: CollectionName, item: Members, name: string): unknown {
  if (name === 'isTruncated') return String(item['value']).length > 8_191;
  if (name in item) return item[name];
  const [definition] = having(world.processDefinitions, 'processDefinitionKey', item['processDefinitionKey']);
  const values: Readonly<Record<string, () => unknown>> = {
    businessId: () => having(world.processInstances, 'processInstanceKey', item['processInstanceKey'])[0]?.['businessId'],
    operationType: () => item['batchOperationType'],
    errorHashCode: () => String(item['errorMessage']).length,
    messageSubscriptionType: () => (item['processInstanceKey'] === null ? 'START_EVENT' : 'PROCESS_EVENT'),
    processDefinitionName: () => definition?.['name'],
    processDefinitionVersion: () => definition?.['version'],
    hasRetriesLeft: () =>
      having(world.jobs, 'processInstanceKey', item['processInstanceKey']).some(
        (job) => job['hasFailedWithRetriesLeft'] === true && job['endTime'] === null,
      ),
    isSuspendedItself: () =>
      item['state'] === 'SUSPENDED' &&
      having(world.suspensions, 'processInstanceKey', item['processInstanceKey']).some(({ resumedBy }) => resumedBy === null),
    isLatestVersion: () => {
      const id = collection === 'processDefinitions' ? 'processDefinitionId' : 'decisionDefinitionId';
      const versions = having(having(world[collection], id, item[id]), 'tenantId', item['tenantId']);
      const active = versions.filter(({ state = 'ACTIVE' }) => state === 'ACTIVE');
      return active.includes(item) && active.every(({ version }) => Number(version) <= Number(item['version']));
    },
  };
  return values[name]?.() ?? null;
}

/** Fields of instances that are about one and the same incident, or element instance, with their names there. */
const ROWS: readonly (readonly [CollectionName, Readonly<Record<string, string>>])[] = [
  ['incidents', { errorMessage: 'errorMessage', incidentErrorHashCode: 'errorHashCode' }],
  ['elementInstances', { elementId: 'elementId', elementInstanceState: 'state', hasElementInstanceIncident: 'hasIncident' }],
];

/** Undefined: the field has one value for each item. */
function related(
  world: World,
  collection: CollectionName,
  item: Members,
  name: string,
  condition: unknown,
  filter: Members,
): boolean | undefined {
  if (collection === 'incidents' && name.startsWith('ancestor'))
    return ancestorsOf(world, item, name).some((key) => meets('key', key, condition));
  if (collection !== 'processInstances' && collection !== 'userTasks') return undefined;
  const ofInstance = (items: readonly Members[]): readonly Members[] => having(items, 'processInstanceKey', item['processInstanceKey']);
  if (/variables$/i.test(name)) {
    const variables =
      name === 'localVariables' ? having(world.variables, 'scopeKey', item['elementInstanceKey']) : ofInstance(world.variables);
    return (condition as readonly Members[]).every((one) =>
      someRow(
        having(variables, 'name', one['name']),
        operatorsOf(one['value']).map((test) => ['json', (row) => row['value'], ...test]),
      ),
    );
  }
  if (name === 'candidateGroup' || name === 'candidateUser') return someMember(item[`${name}s`] as readonly string[], condition);
  if (collection === 'userTasks') return undefined;
  if (name.startsWith('batchOperation')) {
    const keys = ofInstance(world.batchOperationItems).map(({ batchOperationKey }) => batchOperationKey);
    return operatorsOf(condition).every(([operator, operand]) => someMember(keys, { [operator]: operand }, 'key'));
  }
  const [rows, names] = ROWS.find(([, known]) => name in known) ?? [];
  if (rows === undefined || names === undefined) return undefined;
  const tests = Object.entries(names).flatMap(([field, there]) =>
    (filter[field] === undefined ? [] : operatorsOf(filter[field])).map(
      (test): RowTest => [kindOf(rows, there), (row) => valueOf(world, rows, row, there), ...test],
    ),
  );
  return someRow(ofInstance(rows === 'incidents' ? having(world.incidents, 'state', 'ACTIVE') : world[rows]), tests);
}

type RowTest = readonly [Kind, (row: Members) => unknown, operator: string, operand: unknown];

function someRow(rows: readonly Members[], tests: readonly RowTest[]): boolean {
  if (tests.some(([, , operator, operand]) => operator === '$exists' && operand === false)) return rows.length === 0 && tests.length === 1;
  return rows.some((row) => tests.every(([kind, read, operator, operand]) => passes(kind, read(row), operator, operand)));
}

function someMember(list: readonly unknown[], condition: unknown, kind: Kind = 'text'): boolean {
  const members = list.length === 0 ? [null] : list;
  const tests = operatorsOf(condition);
  const isNegative = ([operator]: [string, unknown]): boolean => operator === '$neq' || operator === '$notIn';
  const all = (member: unknown, some: typeof tests): boolean => some.every((test) => passes(kind, member, ...test));
  const positive = tests.filter((test) => !isNegative(test));
  return members.every((member) => all(member, tests.filter(isNegative))) && members.some((member) => all(member, positive));
}

function ancestorsOf(world: World, incident: Members, name: string): readonly unknown[] {
  const instances: unknown[] = [];
  const elements: unknown[] = [];
  for (let key = incident['elementInstanceKey']; key !== null && key !== undefined;) {
    const [element] = having(world.elementInstances, 'elementInstanceKey', key);
    (element === undefined ? instances : elements).push(key);
    key =
      element?.['elementInstanceScopeKey'] ?? having(world.processInstances, 'processInstanceKey', key)[0]?.['parentElementInstanceKey'];
  }
  return name === 'ancestorProcessInstanceKey' ? instances : elements;
}
