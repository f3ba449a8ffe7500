/**
 * Draws expressions with variables from a seed: every operator and form of the language, and calls
 * by all signatures. Left out is what is known to differ (README.md names it), so that every
 * difference found is a new one.
 */

import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { chance, pick, weighted } from '../../simulation/fuzz/choice.ts';
import { type Kind, type Signature, signatures } from './signatures.ts';

/** An expression to evaluate; with an input it is an input entry of a decision table. */
export interface Query {
  readonly of: string;
  readonly variables: Readonly<Record<string, unknown>>;
  readonly input?: unknown;
}

const kinds = [...new Set(signatures.map(({ gives }) => gives))];
const byKind = new Map<Kind, readonly Signature[]>(kinds.map((kind) => [kind, signatures.filter(({ gives }) => gives === kind)]));

const numberLiterals = ['0', '1', '2', '3', '5', '10', '0.5', '1.50', '2.5', '.25', '100', '1000000', '12345678901234567890', '0.001'];
const textLiterals = [
  ...[
    '"a"',
    '"abc"',
    '""',
    '" b "',
    '"a.b.c"',
    '"x1y22"',
    '"Ä ö"',
    '"a\\nb"',
    '"a\\\\b"',
    '"a\\"b"',
    '"\\d"',
    '"a\\tb"',
    '"1.5"',
    '"1,000.5"',
  ],
  ...[
    '"i"',
    '"$1"',
    '","',
    '"."',
    '"2024-02-29"',
    '"10:20:30"',
    '"P1D"',
    '"key"',
    '"p"',
    '"HALF_UP"',
    '"down"',
    '"\\\\$"',
    '"\\u0041"',
    '"it\'s"',
  ],
  ...['"2024-03-31T02:30:00@Europe/Berlin"', '"2024-07-01T10:00:00+01:00[Europe/Berlin]"', '"2026-12-17T15:30:00.431Z[UTC]"', '"😀b"'],
];
const patternLiterals = [
  ...[
    '"a"',
    '"\\d+"',
    '"\\\\d+"',
    '"[a-c]"',
    '"\\."',
    '"\\\\."',
    '"."',
    '"(a)(b)?"',
    '"^a"',
    '"c$"',
    '"\\s"',
    '"\\\\s*"',
    '"(?i)A"',
    '"x|y"',
    '"["',
    '""',
  ],
  ...['"\\w{2}"', '"\\\\bb"', '"[^b]"', '"\\p{L}"'],
];
const jsonLiterals = [
  '"1.50"',
  '"[1, 2]"',
  '"{\\"a\\": 1, \\"b\\": [true, null]}"',
  '"1e3"',
  '"x"',
  '"\\"t\\""',
  '"null"',
  '"{}"',
  '"{\\"p\\": 10000000000000000000000}"',
];
const dates = ['2024-02-29', '2024-01-31', '2023-12-31', '2026-07-01', '1969-05-05', '2021-01-03'];
const clocks = ['00:00:00', '10:20:30', '23:59:59', '02:30:00', '12:00:00.5'];
const zones = ['', 'Z', '+02:00', '-05:30', '@Europe/Berlin', '@America/New_York', '@UTC'];
const spans = ['PT1H', 'P1D', 'PT90M', 'PT1.5S', '-PT30M', 'P2DT3H4M5S', 'PT0S', 'PT0.001S', '-P1DT1H'];
const monthSpans = ['P1M', 'P1Y', 'P14M', '-P3M', 'P0M', 'P2Y6M'];
const names = ['a', 'b', 'p', 'q', 'key', 'value'];

/** Draws one expression; its parts are fewer the deeper they are. */
class Draw {
  readonly #random: Random;
  #left: number;
  /** Names of variables and parameters that can be used here. */
  readonly #locals: string[] = [];

  constructor(random: Random) {
    this.#random = random;
    this.#left = 2 + random.integer(14);
  }

  /** An expression with a result of this kind, and sometimes of another kind. */
  of(kind: Kind): string {
    const random = this.#random;
    if (this.#left <= 0) return this.#leaf(kind);
    this.#left--;
    // The engine knows a range as an argument only where it stands as it is.
    if (kind === 'range') return chance(random, 0.5) ? this.#range('number') : this.#leaf(kind);
    if (chance(random, 0.04)) return this.of(pick(random, kinds));
    if (chance(random, 0.02)) return pick(random, ['null', 'n', 'missing', 'c.missing', '[]', '{}']);
    const calls = byKind.get(kind);
    if (calls !== undefined && chance(random, 0.4)) return this.#call(pick(random, calls));
    if (chance(random, 0.08)) return `if ${this.of('truth')} then ${this.of(kind)} else ${this.of(kind)}`;
    if (chance(random, 0.06)) return `(${this.of(kind)})`;
    return this.#form(kind) ?? this.#leaf(kind);
  }

  #call({ name, parameters }: Signature): string {
    const isNamed = parameters.length > 0 && parameters.every((parameter) => parameter.name !== undefined) && chance(this.#random, 0.25);
    return `${name}(${parameters.map((parameter) => (isNamed ? `${parameter.name}: ` : '') + this.of(parameter.kind)).join(', ')})`;
  }

  #form(kind: Kind): string | undefined {
    const random = this.#random;
    switch (kind) {
      case 'number':
        return weighted(random, [
          [6, () => `${this.of('number')} ${pick(random, ['+', '-', '*', '/'])} ${this.of('number')}`],
          [1, () => `${this.of('number')} ** ${pick(random, ['2', '3', '-1', '0', '0.5'])}`],
          [1, () => `-${this.#operand('number')}`],
          [2, () => `${this.#operand('numbers')}[${pick(random, ['1', '2', '-1', '0', 'x'])}]`],
          [2, () => `${this.#operand('context')}.${pick(random, names)}`],
          [
            1,
            () =>
              `${this.#operand('date-time')}.${pick(random, ['year', 'month', 'day', 'weekday', 'hour', 'minute', 'second', 'time offset'])}`,
          ],
          [1, () => `${this.#operand('days')}.${pick(random, ['days', 'hours', 'minutes', 'seconds'])}`],
          [1, () => `${this.of('days')} / ${this.of('days')}`],
        ])();
      case 'truth':
        return this.#truth();
      case 'text':
        return `${this.of('text')} + ${this.of('text')}`;
      case 'numbers':
        return this.#list('number', 'numbers');
      case 'texts':
        return this.#list('text', 'texts');
      case 'truths':
        return `[${this.of('truth')}, ${this.of('truth')}]`;
      case 'contexts':
        return this.#list('context', 'contexts');
      case 'context':
        return `{${names
          .slice(0, random.integer(4))
          .map((name) => `${name}: ${this.of(pick(random, ['number', 'text', 'numbers', 'number']))}`)
          .join(', ')}}`;
      case 'date':
        return `${this.of('date')} ${pick(random, ['+', '-'])} ${this.of(pick(random, ['days', 'months']))}`;
      case 'time':
        return `${this.of('time')} ${pick(random, ['+', '-'])} ${this.of('days')}`;
      case 'date-time':
        return `${this.of('date-time')} ${pick(random, ['+', '-'])} ${this.of(pick(random, ['days', 'months']))}`;
      case 'days':
        return weighted(random, [
          [2, () => `${this.of('date-time')} - ${this.of('date-time')}`],
          [1, () => `${this.of('date')} - ${this.of('date')}`],
          [1, () => `${this.#leaf('days')} ${pick(random, ['*', '/'])} ${this.#leaf('place')}`],
          [1, () => `${this.of('days')} ${pick(random, ['+', '-'])} ${this.of('days')}`],
          [1, () => `-${this.#operand('days')}`],
        ])();
      case 'months':
        return `${this.#leaf('months')} ${pick(random, ['*', '/', '+', '-'])} ${this.#leaf(pick(random, ['place', 'months']))}`;
      case 'place':
      case 'range':
      case 'pattern':
      case 'json':
        return undefined;
    }
  }

  #truth(): string {
    const random = this.#random;
    const compared = pick<Kind>(random, [
      'number',
      'number',
      'number',
      'text',
      'date',
      'time',
      'date-time',
      'days',
      'months',
      'numbers',
      'context',
      'truth',
    ]);
    return weighted(random, [
      [6, () => `${this.of(compared)} ${pick(random, ['=', '!=', '<', '<=', '>', '>='])} ${this.of(compared)}`],
      [5, () => `${this.of('truth')} ${pick(random, ['and', 'or'])} ${this.of('truth')}`],
      [
        1,
        () =>
          `${this.of(pick<Kind>(random, ['numbers', 'context']))} ${pick(random, ['=', '!='])} ${this.of(pick<Kind>(random, ['numbers', 'context']))}`,
      ],
      [2, () => `${this.of(compared)} between ${this.of(compared)} and ${this.of(compared)}`],
      [4, () => `${this.of(compared)} in ${this.#test(compared)}`],
      [1, () => `${this.of(compared)} in (${this.#test(compared)}, ${this.#test(compared)})`],
      [2, () => this.#quantified()],
      [
        1,
        () =>
          `${this.of(compared)} instance of ${pick(random, ['number', 'string', 'boolean', 'date', 'time', 'list', 'context', 'days and time duration'])}`,
      ],
    ])();
  }

  /** A test of an input of that kind. */
  #test(kind: Kind): string {
    const random = this.#random;
    return weighted(random, [
      [4, () => this.#range(kind)],
      [2, () => `${pick(random, ['<', '<=', '>', '>='])} ${this.of(kind)}`],
      [2, () => this.of(kind)],
      [1, () => `[${this.of(kind)}, ${this.of(kind)}]`],
    ])();
  }

  #range(kind: Kind): string {
    const random = this.#random;
    return `${pick(random, ['[', '(', ']'])}${this.#operand(kind)}..${this.#operand(kind)}${pick(random, [']', ')', '['])}`;
  }

  /** Tests as they stand in the cell of a decision table. */
  cell(kind: Kind): string {
    const random = this.#random;
    return weighted(random, [
      [6, () => this.#test(kind)],
      [3, () => `${this.#test(kind)}, ${this.#test(kind)}`],
      [2, () => `not(${this.#test(kind)}, ${this.#test(kind)})`],
      [2, () => `? ${pick(random, ['<', '=', '>='])} ${this.of(kind)}`],
      [2, () => `? in ${this.#test(kind)} and ${this.of('truth')}`],
      [1, () => this.of('truth')],
      [0.3, () => '-'],
    ])();
  }

  #quantified(): string {
    const form = pick(this.#random, ['some', 'every']);
    return this.#withLocal(
      (name) => `${form} ${name} in ${this.#operand('numbers')} satisfies `,
      () => this.of('truth'),
    );
  }

  /** The text of `head` for a new name, then a part that sees the name. */
  #withLocal(head: (name: string) => string, part: () => string): string {
    const name = pick(this.#random, ['i', 'j', 'x']);
    const before = head(name);
    this.#locals.push(name);
    const text = before + part();
    this.#locals.pop();
    return text;
  }

  #list(item: Kind, list: Kind): string {
    const random = this.#random;
    return weighted(random, [
      [3, () => `[${Array.from({ length: random.integer(4) }, () => this.of(item)).join(', ')}]`],
      [
        2,
        () =>
          this.#withLocal(
            (name) => `for ${name} in ${this.#operand('numbers')} return `,
            () => this.of(item),
          ),
      ],
      [
        1,
        () =>
          this.#withLocal(
            (name) => `for ${name} in ${pick(random, ['1..3', '3..1', '0..x'])} return `,
            () => this.of(item),
          ),
      ],
      [3, () => `${this.#operand(list)}[item ${pick(random, ['<', '>=', '=', '!='])} ${this.of(item)}]`],
      [1, () => `${this.#operand(list)}[item in ${this.#test(item)} and ${this.of('truth')}]`],
      [1, () => `${this.#operand('contexts')}[${pick(random, names)} > ${this.of('number')}]`],
      [1, () => `${this.#operand('contexts')}.${pick(random, names)}`],
      [1, () => `sort(${this.of(list)}, function(a, b) a ${pick(random, ['<', '>'])} b)`],
    ])();
  }

  /** An expression that a filter or a path can be attached to. */
  #operand(kind: Kind): string {
    return chance(this.#random, 0.5) ? this.#leaf(kind) : `(${this.of(kind)})`;
  }

  #leaf(kind: Kind): string {
    const random = this.#random;
    const { length } = this.#locals;
    if (kind === 'number' && length > 0 && chance(random, 0.4)) return pick(random, this.#locals);
    const temporal = (text: string, name: string): string => (chance(random, 0.5) ? `@"${text}"` : `${name}("${text}")`);
    switch (kind) {
      case 'number':
        return chance(random, 0.4) ? pick(random, ['x', 'y', 'd', 'c.a']) : pick(random, numberLiterals);
      case 'text':
        return chance(random, 0.3) ? pick(random, ['s', 'at', 'c.key']) : pick(random, textLiterals);
      case 'place':
        return pick(random, ['0', '1', '2', '3', '-1', 'x', '1']);
      case 'pattern':
        return pick(random, patternLiterals);
      case 'json':
        return pick(random, jsonLiterals);
      case 'truth':
        return pick(random, ['true', 'false', 't', 'true', 'false', 'null']);
      case 'numbers':
        return pick(random, ['xs', '[1, 2, 3]', '[3, 1, 2, 1]', '[]', '[0.5, 1.0, 1]', '[1, null, 2]']);
      case 'texts':
        return pick(random, ['["a", "b"]', '["b", "a", "b"]', '[]', '["key"]', '["a", null]']);
      case 'truths':
        return pick(random, ['[true, false]', '[true, null]', '[]', '[true]', '[false, null]']);
      case 'context':
        return pick(random, ['c', '{a: 1}', '{a: 1, b: {p: 2}}', '{}', '{"key": "a", value: 1}', '{a: 1.0}']);
      case 'contexts':
        return pick(random, ['items', '[{a: 1}, {a: 2, p: 3}]', '[c, c]', '[]', '[{key: "a", value: 1}]', '[{a: 1}, {a: 1.0}]']);
      case 'range':
        return pick(random, ['[1..3]', '(1..3)', '[2..5)', ']0..1]', '[3..4]', '[1..1]']);
      case 'date':
        return temporal(pick(random, dates), 'date');
      case 'time':
        return temporal(pick(random, clocks) + pick(random, zones), 'time');
      case 'date-time':
        return temporal(`${pick(random, dates)}T${pick(random, clocks)}${pick(random, zones)}`, 'date and time');
      case 'days':
        return temporal(pick(random, spans), 'duration');
      case 'months':
        return temporal(pick(random, monthSpans), 'duration');
    }
  }
}

const inputs: readonly (readonly [Kind, readonly unknown[]])[] = [
  ['number', [0, 1, 5, 2.5, null]],
  ['text', ['a', 'abc', '', null]],
  ['truth', [true, false]],
];

/** The query of a seed, the same on every machine. */
export function drawQuery(seed: number): Query {
  const random = createSeededRandom(seed);
  const draw = new Draw(random);
  const variables = {
    ...{
      x: random.integer(7),
      y: random.integer(40) / 8,
      d: 1.5,
      n: null,
      t: chance(random, 0.5),
      s: pick(random, ['abc', 'a', '', 'a\tb', 'a\\b']),
    },
    xs: Array.from({ length: random.integer(5) }, () => random.integer(4)),
    ...{ c: { a: random.integer(4), b: { p: 2 }, key: 'k' }, at: '2026-12-17T15:30:00.431Z[UTC]' },
    items: [
      { a: 1, p: 2, q: 'x' },
      { a: random.integer(3), p: 0.5 },
    ],
  };
  if (chance(random, 0.15)) {
    const [kind, values] = pick(random, inputs);
    return { of: draw.cell(kind), variables, input: pick(random, values) };
  }
  return { of: draw.of(pick(random, kinds)), variables };
}
