/** The names, values and expressions of random programs. There are few of each, so that they collide. */
import type { Random } from '../../../../broker/src/shell/platform/random.ts';
import { chance, pick } from '../../../simulation/fuzz/choice.ts';
import type { Variables } from './program.ts';

const ODD_NAMES = [
  'order-id',
  'a b',
  'a.b',
  'a + b',
  'true',
  'null',
  'if',
  'in',
  'count',
  'x`y',
  '`a`',
  'größe',
  '1st',
  '50%',
  'date of birth',
  'tags[]',
  ' a',
  '<"&>',
];
const NAMES_OF_OTHERS = ['loopCounter', 'constructor', '__proto__'];

/** These always hold a list that is not empty, unless they are the element of a loop. */
export const LISTS = ['items', 'my-list', 'a.list', 'list`'];
/** These always hold a string. */
export const KEYS = ['key', 'the-key', 'a.key', 'key`'];

const VALUES = [null, null, 0, 1, 1, 2, 'x', true, [1], { b: 1 }];

type Read = (name: string) => unknown;

/** What each expression computes. Those without `=` count where no variable has that name. */
export const EXPRESSIONS: ReadonlyMap<string, (read: Read) => unknown> = new Map<string, (read: Read) => unknown>([
  ['=a', (read) => read('a')],
  ['=[a, b]', (read) => [read('a'), read('b')]],
  ['=`order-id`', (read) => read('order-id')],
  ['=loopCounter', (read) => read('loopCounter')],
  ['{r: b}', (read) => ({ r: read('b') })],
  ['if a = null then b else a', (read) => read('a') ?? read('b')],
  ['b instance of number', (read) => typeof read('b') === 'number'],
  ['true', () => true],
  [' a', (read) => read('a')],
  ['`a`', (read) => read('a')],
]);

/** The variable of each expression that is only a variable or a path. */
export const OUTPUT_VARIABLES: ReadonlyMap<string | undefined, string> = new Map([
  ...['=a', ' a', '`a`', 'a.b', 'a.list', 'a.key'].map((text) => [text, 'a'] as const),
  ['=`order-id`', 'order-id'],
]);

export const COLLECTIONS: ReadonlyMap<string, (read: Read) => unknown> = new Map<string, (read: Read) => unknown>([
  ['=[a, 1, 1]', (read) => [read('a'), 1, 1]],
  ['=[]', () => []],
]);

export const CONDITIONS: ReadonlyMap<string, (read: Read) => boolean> = new Map<string, (read: Read) => boolean>([
  ['a = null', (read) => read('a') === null],
  ['a != null', (read) => read('a') !== null],
  ['b != null', (read) => read('b') !== null],
  ['true', () => true],
]);

/** The decision `pair`, which computes `=[a, b]`. */
export const DECISION = `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="pairs" name="pairs" namespace="test">
<decision id="pair" name="pair"><variable name="pair"/><literalExpression><text>[a, b]</text></literalExpression></decision></definitions>`;

/** The names that one program uses. */
export function namesOf(random: Random): readonly string[] {
  return ['a', 'b', pick(random, ODD_NAMES), pick(random, [...ODD_NAMES, ...NAMES_OF_OTHERS])];
}

function listOf(random: Random): unknown[] {
  return Array.from({ length: 1 + random.integer(3) }, () => pick(random, VALUES));
}

/** What a handler returns, or a message or an error brings. */
export function resultOf(random: Random, names: readonly string[]): Variables {
  return Object.fromEntries([
    ...names.filter(() => chance(random, 0.4)).map((name) => [name, pick(random, VALUES)] as const),
    ...LISTS.filter(() => chance(random, 0.05)).map((name) => [name, listOf(random)] as const),
    ...KEYS.filter(() => chance(random, 0.05)).map((name) => [name, `key ${random.integer(3)}`] as const),
  ]);
}

/** The variables of a new instance. The interpreter cannot compute `a.b` and `a + b`, so these are always variables. */
export function startOf(random: Random, names: readonly string[]): Variables {
  return {
    'a.b': 'dotted',
    'a + b': 'sum',
    ...Object.fromEntries([...LISTS.map((name) => [name, listOf(random)]), ...KEYS.map((name) => [name, name])]),
    ...resultOf(random, names),
  };
}
