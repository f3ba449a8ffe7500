/**
 * Compiles and evaluates expressions, with problems, failures, limits and warnings. Results of
 * Zeebe 8.6 are in test/conformance/feel.
 */
import { describe, expect, test } from 'vitest';
import { isProblem } from '../protocol/problem.ts';
import { compileExpression, compileUnaryTests, type FeelClock, type Scope } from './expression.ts';
import { fromJson, toJson } from './json.ts';
import { EVALUATION_STEPS_MAX, EXPRESSION_LENGTH_MAX, WARNINGS_MAX } from './limits.ts';
import type { FeelType } from './type.ts';
import { contextOf, type FeelValue } from './value.ts';

const clock: FeelClock = { nowMs: Date.UTC(2024, 4, 6, 7, 8, 9, 10), zone: 'Europe/Berlin', random: () => 0.25 };
const variables = new Map<string, FeelValue>([
  ['x', 5],
  ['name', 'Ada'],
  ['list', fromJson('[1,2,3]')],
  ['people', fromJson('[{"name":"Ada","age":36},{"name":"Bob","age":17}]')],
  ['huge', fromJson('1e9999')],
  ['nested', fromJson('{"huge":1e9999}')],
]);
const scope: Scope = { lookup: (name) => variables.get(name) };

function evaluate(text: string) {
  const compiled = compileExpression(text);
  if (isProblem(compiled)) throw new Error(compiled.problem);
  return compiled.evaluate(scope, clock);
}

function jsonOf(text: string): string {
  const evaluation = evaluate(text);
  return isProblem(evaluation) ? `${evaluation.kind}: ${evaluation.problem}` : toJson(evaluation.value);
}

function problemOf(text: string): string {
  const compiled = compileExpression(text);
  return isProblem(compiled) ? compiled.problem : 'accepted';
}

describe('results', () => {
  test.each([
    ['1 + 2 * 3', '7'],
    ['0.1 + 0.2 = 0.3', 'true'],
    ['(1 + 2) * 3 ** 2', '27'],
    ['10 / 4', '2.5'],
    ['if x > 3 then "big" else "small"', '"big"'],
    ['for p in people return p.name', '["Ada","Bob"]'],
    ['people[age >= 18].name', '["Ada"]'],
    ['people[name = "Bob"][1].age', '17'],
    ['some p in people satisfies p.age < 18', 'true'],
    ['every p in people satisfies p.age < 18', 'false'],
    ['for i in 1..4 return if i > 2 then partial[-1] + i else 1', '[1,1,4,8]'],
    ['{a: 1, b: a + 1, c: {d: b}}.c.d', '2'],
    ['x in [1..5]', 'true'],
    ['x in (< 3, > 4)', 'true'],
    ['x between 1 and 4', 'false'],
    ['null and false', 'false'],
    ['null or true', 'true'],
    ['missing.part', 'null'],
    ['string(1.50)', '"1.50"'],
    ['date("2024-01-31") + duration("P1M")', '"2024-02-29"'],
    ['date and time("2024-03-30T12:00:00@Europe/Berlin") + duration("P1D")', '"2024-03-31T13:00+02:00[Europe/Berlin]"'],
    ['now()', '"2024-05-06T09:08:09.010+02:00[Europe/Berlin]"'],
    ['today()', '"2024-05-06"'],
    ['random number()', '0.25'],
    // With a quotient above 2^31 ms, feel-engine 1.22.1 wraps around to a negative duration.
    ['duration("P60D") / 2', '"PT720H"'],
    ['duration("P1D") * 0.5', '"PT12H"'],
    ['-1.5 * duration("P1Y")', '"P-1Y-6M"'],
    ['time("10:00:00Z") - time("11:00:00Z")', '"PT-1H"'],
    ['cycle(3, duration("PT1H"))', '"R3/PT1H"'],
    ['cycle(duration("P7D"))', '"R/P7D"'],
    ['cycle(interval: duration("PT1.5S"), repetitions: 2)', '"R2/PT1.5S"'],
    ['cycle(2, 5)', 'null'],
    ['uuid() = uuid()', 'true'],
    ['`name` + "!"', '"Ada!"'],
    ['{full name: "Ada L", short: full}', '{"full name":"Ada L","short":null}'],
    ['get or else(missing, "none")', '"none"'],
    ['sort(list, function(a, b) a > b)', '[3,2,1]'],
    ['/* sum */ sum(list) // of all', '6'],
  ])('%s is %s', (text, json) => {
    expect(jsonOf(text)).toBe(json);
  });
});

describe('more than Zeebe 8.6 accepts', () => {
  test.each([
    ['for i in [1..3] return i * 2', '[2,4,6]'],
    ['for row in [[1,2],[3]], cell in row return cell', '[1,2,3]'],
    ['[1..3].end', '3'],
    ['{f: function(g, n) if n < 2 then 1 else n * g(g, n - 1), r: f(f, 5)}.r', '120'],
    ['{f: function(a) a + 1}.f(2)', '3'],
    ['is blank("  ")', 'true'],
    ['from base64(to base64("Grüße 😀"))', '"Grüße 😀"'],
    ['from base64("!")', 'null'],
    ['encode for URL("a b/ü")', '"a%20b%2F%C3%BC"'],
    ['from json("{\\"a\\": [1, 2.5, null]}")', '{"a":[1,2.5,null]}'],
    ['from json("{")', 'null'],
    ['to json({a: [1, "b"]})', '"{\\"a\\":[1,\\"b\\"]}"'],
    ['partition([1,2,3,4,5], 2)', '[[1,2],[3,4],[5]]'],
    ['partition([1], 0)', 'null'],
    ['list replace([1,2,3], 2, 9)', '[1,9,3]'],
    ['list replace([1,2,3], -1, 9)', '[1,2,9]'],
    ['list replace([1,2,3], function(old, new) old < 3, 9)', '[9,9,3]'],
    ['remove([1,2,3], 0)', 'null'],
    ['list contains([{a:1}], {a:1})', 'true'],
    ['@"09:00:00Z" - @"10:00:00Z"', '"PT-1H"'],
    ['list instance of list<number>', 'true'],
    ['[1, null] instance of list<number>', 'true'],
    ['[1, "a"] instance of list<number>', 'false'],
    ['[[1], []] instance of list<list<number>>', 'true'],
    ['people[1] instance of context<name: string, age: number>', 'true'],
    ['people[1] instance of context<name: string, height: number>', 'false'],
    ['[1..3] instance of range<number>', 'true'],
    ['["a".."b"] instance of range<number>', 'false'],
    ['(function(a) a) instance of function<number>->string', 'true'],
    ['(function(a: string) 1) instance of function<number>->number', 'false'],
    ['(function(a: Any) {b: 1, c: 2}) instance of function<number>->context<b: number>', 'true'],
    ['(function() "a") instance of function<>->number', 'false'],
    ['(function(a: number) a)(1)', '1'],
    ['(function(a: number) a)("x")', 'null'],
    ['(function(a: number) a)([7])', '7'],
    ['(function(a: list<number>) a)(7)', '[7]'],
    ['null()', 'null'],
    ['[1..3[.start included', 'true'],
    ['[1..3[.end included', 'false'],
    ['(<10).end', '10'],
    ['(<10).start', 'null'],
    ['9 in (<10)', 'true'],
    ['10 in [(<10), (>20)]', 'false'],
    ['range("[1..3]") = [1..3]', 'true'],
    ['range(" ] -1.5 .. 3 ) ").start included', 'false'],
    ['range("[@\\"P1D\\"..duration(\\"P2D\\")]") = [@"P1D"..@"P2D"]', 'true'],
    ['range("[\\"a..b\\"..\\"c\\"]").start', '"a..b"'],
    ['range("[3..1]")', 'null'],
    ['range("[1..\\"b\\"]")', 'null'],
    ['range("[date(x)..3]")', 'null'],
    ['date and time("2024-01-01T00:00[Europe/Berlin]")', 'null'],
    ['[>0, 1]', '[null,1]'],
    ['1 in [>3, 1]', 'true'],
    ['5 in [>3, 1]', 'false'],
  ])('%s is %s', (text, json) => {
    expect(jsonOf(text)).toBe(json);
  });
});

describe('what a model declares around an expression', () => {
  const declarations = {
    functions: new Set<string>(),
    spacedNames: new Set(['Full Name', 'Full Name 2', 'to hex']),
    types: new Map<string, FeelType>([
      ['tNumbers', { kind: 'list', item: { kind: 'named', name: 'number' } }],
      ['tRound', { kind: 'named', name: 'tRound' }],
    ]),
  };
  const values = new Map<string, FeelValue>([
    ['Full Name', 'Ada L'],
    ['Full Name 2', 'Bob M'],
    ['Full', 1],
  ]);

  test.each([
    ['"Hi " + Full Name', '"Hi Ada L"'],
    ['Full  Name 2', '"Bob M"'],
    ['Full', '1'],
    ['{Full Name: 1, b: Full Name}', '{"Full Name":1,"b":1}'],
    ['for Full Name in [1] return Full Name', '[1]'],
    ['[1, 2] instance of tNumbers', 'true'],
    ['1 instance of tNumbers', 'false'],
    ['1 instance of tRound', 'false'],
    ['(function(a: tNumbers) a)(1)', '[1]'],
  ])('%s is %s', (text, json) => {
    const compiled = compileExpression(text, declarations);
    if (isProblem(compiled)) throw new Error(compiled.problem);
    const evaluation = compiled.evaluate({ lookup: (name) => values.get(name) }, clock);
    expect(isProblem(evaluation) ? evaluation.problem : toJson(evaluation.value)).toBe(json);
  });

  test('words that nobody declared are no name', () => {
    expect(isProblem(compileExpression('Full Nam', declarations))).toBe(true);
  });
});

describe('keywords as plain names', () => {
  const named: Scope = { lookup: (name) => (['every', 'some', 'for', 'if', 'between', 'instance', 'of'].includes(name) ? 4 : undefined) };

  test.each([
    ['every', '4'],
    ['some + for', '8'],
    ['if * 2', '8'],
    ['between between 1 and of', 'true'],
    ['instance instance of number', 'true'],
    ['if if > 3 then every else some', '4'],
    ['for for in [1, 2] return for + of', '[5,6]'],
    ['every every in [1, 2] satisfies every < 3', 'true'],
    ['[some, every]', '[4,4]'],
    ['every in [1..5]', 'true'],
  ])('%s is %s', (text, json) => {
    const compiled = compileExpression(text);
    if (isProblem(compiled)) throw new Error(compiled.problem);
    const evaluation = compiled.evaluate(named, clock);
    expect(isProblem(evaluation) ? evaluation.problem : toJson(evaluation.value)).toBe(json);
  });

  test.each(['then', 'else', 'and', 'in', 'return', 'satisfies', 'function'])('%s is none', (text) => {
    expect(problemOf(text)).toContain('Expected a value');
  });
});

describe('refusals', () => {
  test.each([
    ['', 'Expected a value, but the expression ended, at line 1, column 1'],
    ['1 +', 'Expected a value, but the expression ended, at line 1, column 4'],
    ['1 2', "Expected an operator or the end of the expression, but found '2', at line 1, column 3"],
    ['if x then 1', "Expected 'else', but the expression ended, at line 1, column 12"],
    ['1 +\n  "open', "Expected a text ended by a double quote, but found '\"open', at line 2, column 3"],
    ['1 < 2 < 3', "Expected an operator or the end of the expression, but found '<', at line 1, column 7"],
    ['f(a: 1, 2)', "Expected an argument name and a colon, but found '2', at line 1, column 9"],
    ['for then in list return 1', "Expected a name, but found 'then', at line 1, column 5"],
    ['x # y', "Expected a value, a name or an operator, but found '# y', at line 1, column 3"],
  ])('%s', (text, problem) => {
    expect(problemOf(text)).toBe(problem);
  });

  test('texts that are too long or nested too deep', () => {
    expect(problemOf(' '.repeat(EXPRESSION_LENGTH_MAX + 1))).toMatch(/^Expected an expression of at most/);
    expect(problemOf('('.repeat(5_000) + '1' + ')'.repeat(5_000))).toMatch(/^Expected an expression nested at most/);
    expect(problemOf(`1${' in (1'.repeat(5_000)}`)).toMatch(/^Expected an expression nested at most/);
    expect(problemOf('not('.repeat(5_000))).toMatch(/^Expected an expression nested at most/);
    expect(problemOf('-'.repeat(5_000))).toMatch(/^Expected an expression nested at most/);
    expect(problemOf(`${'1+'.repeat(20_000)}1`)).toMatch(/^Expected an expression of at most 1000 operations inside each other/);
    expect(jsonOf(`${'1+'.repeat(900)}1`)).toBe('901');
  });
});

describe('failures and bounds', () => {
  test.each([
    ['assert(x, x > 10, "too small")', 'assert: too small'],
    ['get or else(assert(null, false), 1)', 'assert: The condition is not fulfilled'],
    ['modulo(1, 0)', "error: Expected a divisor other than zero in 'modulo(1, 0)', but it is zero"],
    ['0 ** -1', "error: Expected '0 ** -1' to be a number, but it is none"],
    ['x.f()', "error: Expected context but found '5'"],
    ['?', "error: Expected an input value for '?', but there is none"],
    ['huge', "error: Expected variable 'huge' to have at most 6176 digits, but it has more"],
    ['nested.huge', "error: Expected entry 'huge' to have at most 6176 digits, but it has more"],
    ['date and time(@"2024-01-01T00:00:00", "Nowhere")', "error: Expected a time zone, but 'Nowhere' is none"],
  ])('%s', (text, failure) => {
    expect(jsonOf(text)).toBe(failure);
  });

  test.each([
    ['for a in 1..10000, b in 1..10000 return a'],
    ['for i in 1..1000000000000 return i'],
    ['{f: function(g, n) g(g, n + 1), r: f(f, 1)}'],
    [`{a: "${'x'.repeat(1000)}", ${Array.from({ length: 20 }, (_, i) => `a${i + 1}: a${i || ''} + a${i || ''}`).join(', ')}}`],
    ['matches("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", "(a+)+b")'],
    [`matches("a", "${'a'.repeat(2000)}")`],
    ['{a: for i in 1..20000 return [partial[-1]], b: string(a)}'],
    ['some i in 1..10 satisfies every j in 1..1000000 satisfies j < i + 1000001'],
    ['{a: [1,2,3,4,5,6,7,8,9,10], b: for i in a, j in a, k in a return 1, c: for i in b, j in b return 1, d: concatenate(c, c)}'],
    ['10**999999999 > 1'],
    [`count(for i in 1..10000 return upper case("${'x'.repeat(10_000)}"))`],
    ['for i in 1..40 return if i = 1 then 10**1000 else partial[-1] * partial[-1]'],
  ])('%s is stopped by a limit', (text) => {
    const evaluation = evaluate(text);
    expect(isProblem(evaluation) ? evaluation.kind : 'ok').toBe('limit');
  });

  test('a text with an exponent beyond the limit is no number', () => {
    expect(jsonOf('number("1e99999999") = null')).toBe('true');
  });

  test('a gap of many blanks is read once', () => {
    const text = `a${' '.repeat(60_000)}b`;
    expect(jsonOf(`trim(" ${text} ")`)).toBe(`"${text}"`);
  });

  test('a limit is far away from ordinary work', () => {
    expect(jsonOf(`count(for i in 1..${EVALUATION_STEPS_MAX / 10} return i + 1)`)).toBe(String(EVALUATION_STEPS_MAX / 10));
  });
});

describe('a range behind `in` ends the test', () => {
  test.each([
    ['x in [1..10] and true', 'true'],
    ['x in ]1..10[ and x = 5', 'true'],
    ['x in [1..3] and true or x = 5', 'true'],
    ['true and x in [1..10] and false', 'false'],
    ['not(x in [1..10] and true)', 'false'],
    ['if x in [1..10] and true then "in" else "out"', '"in"'],
    ['some i in list satisfies i in [1..2] and i > 1', 'true'],
    ['every i in list satisfies i in [1..3] and i < 9', 'true'],
    ['for i in list return i in [2..3] and i != 3', '[false,true,false]'],
    ['list[item in [2..3] and item != 3]', '[2]'],
    ['date("2024-01-05") in [date("2024-01-01")..date("2024-02-01")] and x = 5', 'true'],
    // Anything else continues to the end of the expression.
    ['x in [1, 5] and true', 'false'],
    ['x in list and true', 'false'],
    ['x in ([1..10] and x = 6)', 'false'],
    ['x in (> 1 and < 10)', 'true'],
    ['x in (< 1 or > 10)', 'false'],
  ])('%s is %s', (text, json) => expect(jsonOf(text)).toBe(json));

  test('lists inside tests inside lists are read once', () => {
    const text = `${'x in ['.repeat(90)}1${']'.repeat(90)}`;
    expect(jsonOf(text)).toBe('false');
  });
});

describe('backslashes in texts', () => {
  test.each([
    [String.raw`matches("a1", "\\d")`, 'true'],
    [String.raw`matches("a1", "\d")`, 'true'],
    [String.raw`split("a.b", "\\.")`, '["a","b"]'],
    [String.raw`replace("a b", "\s", "_")`, '"a_b"'],
    [String.raw`replace("abc", "b", "\\$")`, '"a$c"'],
    [String.raw`string length("C:\\new")`, '6'],
    [String.raw`string length("a\nb\"c")`, '5'],
    [String.raw`string length("\\\n")`, '3'],
  ])('%s is %s', (text, json) => expect(jsonOf(text)).toBe(json));
});

describe('date-times with a named zone', () => {
  test.each([
    ['date and time("2026-12-17T15:30:00.431Z[UTC]") = @"2026-12-17T15:30:00.431@UTC"', 'true'],
    ['date and time("2024-07-01T10:00:00+01:00[Europe/Berlin]")', '"2024-07-01T11:00+02:00[Europe/Berlin]"'],
    ['date and time("2024-10-27T02:30:00+01:00[Europe/Berlin]")', '"2024-10-27T02:30+01:00[Europe/Berlin]"'],
    ['date and time("2024-07-01T10:00:00+01:00[Nowhere/Land]")', 'null'],
    ['date and time("2024-07-01T10:00:00+01:00@Europe/Berlin")', 'null'],
  ])('%s is %s', (text, json) => expect(jsonOf(text)).toBe(json));

  test('the present is read back from the variable it was kept in', () => {
    const kept = fromJson(jsonOf('now()'));
    const compiled = compileExpression('date and time(kept) = now()');
    if (isProblem(compiled)) throw new Error(compiled.problem);
    const evaluation = compiled.evaluate({ lookup: () => kept }, clock);
    expect(!isProblem(evaluation) && evaluation.value).toBe(true);
  });
});

describe('newer functions', () => {
  test.each([
    ['fromAi(x)', '5'],
    ['fromAi(x, "how many", "number", {minimum: 1}, {required: true})', '5'],
    ['fromAi(value: x, type: "number")', '5'],
    ['fromAi(options: {}, value: name)', '"Ada"'],
    ['fromAi(description: "no value")', 'null'],
    ['decimal(2.5, 0, "HALF_UP")', '3'],
    ['decimal(-2.5, 0, "ceiling")', '-2'],
    ['decimal(n: 2.1, scale: 0, mode: "up")', '3'],
    ['decimal(2.5, 0, "nearest")', 'null'],
    ['from json(json: "1")', '1'],
    ['from json("{\\"n\\": 10000000000000000000001}").n - 1 = 10**22', 'true'],
    ['from json("[1, 2] rest")', '[1,2]'],
    ['from json("12x")', 'null'],
    ['to json(10**20 + 1)', '"100000000000000000001"'],
    ['to json([1.50, time("10:00:00")])', '"[1.50,\\"10:00:00\\"]"'],
    ['to json(@"2025-11-24T10:00:00@Europe/Berlin")', '"\\"2025-11-24T10:00:00+01:00[Europe/Berlin]\\""'],
    ['to json([1..5])', '"\\"[1..5]\\""'],
    ['[1] < [2]', 'null'],
    ['duplicate values([0.5, 1.0, 1, 1.50])', '[1]'],
    ['from base64("a2V5/w==")', '"key\ufffd"'],
    ['duration("+p1d")', '"PT24H"'],
    ['duration("p1y")', 'null'],
    ['sublist([1,2,3], 0)', 'null'],
    ['insert before([1], 0, 2)', 'null'],
  ])('%s is %s', (text, json) => expect(jsonOf(text)).toBe(json));
});

describe('warnings', () => {
  test.each([
    ['missing', ["[NO_VARIABLE_FOUND] No variable found with name 'missing'"]],
    ['1 + "a"', ["[INVALID_TYPE] Can't add '\"a\"' to '1'"]],
    ['1 = "a"', ["[NOT_COMPARABLE] Can't compare '1' with '\"a\"'"]],
    ['{a: 1}.b', ["[NO_CONTEXT_ENTRY_FOUND] No context entry found with key 'b'. Available keys: 'a'"]],
    ['foo(1)', ["[NO_FUNCTION_FOUND] No function found with name 'foo' and 1 parameters"]],
    ['abs("a")', ["[FUNCTION_INVOCATION_FAILURE] Failed to invoke function 'abs': Illegal arguments: '\"a\"'"]],
    ['x > 1', []],
  ])('%s', (text, warnings) => {
    const evaluation = evaluate(text);
    expect(!isProblem(evaluation) && evaluation.warnings).toEqual(warnings);
  });

  test('only so many are kept', () => {
    const evaluation = evaluate('for i in 1..1000 return missing');
    expect(!isProblem(evaluation) && evaluation.warnings.length).toBe(WARNINGS_MAX);
  });
});

describe('names an expression may read', () => {
  test.each([
    ['a + b.c', ['a', 'b']],
    ['{a: 1, b: a + c}', ['c']],
    ['for i in list return i + k', ['list', 'k']],
    ['some i in list, j in i satisfies j > partial', ['list', 'partial']],
    ['function(a) a + b', ['b']],
    ['list[item > limit]', ['list', 'limit']],
    ['x in (? > low)', ['x', 'low']],
    ['`with blank` + f(n: arg)', ['with blank', 'arg']],
    ['if a then b else null', ['a', 'b']],
  ])('%s', (text, names) => {
    const compiled = compileExpression(text);
    expect(!isProblem(compiled) && [...compiled.names].sort()).toEqual([...names].sort());
  });
});

describe('tests of an input value', () => {
  function testInput(tests: string, input: FeelValue): string {
    const compiled = compileUnaryTests(tests);
    if (isProblem(compiled)) return compiled.problem;
    const evaluation = compiled.evaluate({ lookup: (name) => (name === '?' ? input : variables.get(name)) }, clock);
    return isProblem(evaluation) ? evaluation.problem : toJson(evaluation.value);
  }

  test.each([
    ['-', 5, 'true'],
    ['-', null, 'true'],
    ['5', 5, 'true'],
    ['4, 5', 5, 'true'],
    ['x', 5, 'true'],
    ['< 6', 5, 'true'],
    ['> 6, [4..5]', 5, 'true'],
    [']5..10]', 5, 'false'],
    ['[1..5[', 5, 'false'],
    ['not(4, 5)', 5, 'false'],
    ['not(4)', 5, 'true'],
    ['not("a")', 5, 'null'],
    ['"a"', 'a', 'true'],
    ['"a", null', null, 'true'],
    ['null', 5, 'false'],
    ['true', true, 'true'],
    ['false', false, 'true'],
    ['true', false, 'false'],
    ['list', 2, 'true'],
    ['not(list)', 2, 'false'],
    ['? > 3 and ? < 10', 5, 'true'],
    ['? < 3', 5, 'false'],
    ['odd(?), 6', 6, 'true'],
    ['contains(?, "d")', 'Ada', 'true'],
    ['? = false', false, 'true'],
    ['is defined(?)', null, 'false'],
    ['not(is defined(?))', null, 'true'],
    ['is defined(?)', 5, 'true'],
    ['? in [1..10] and x = 5', 5, 'true'],
    ['? in [1..10] and x = 6', 5, 'false'],
    ['(>= 1 and <= 10)', 5, 'true'],
    ['(> 1 and < 3), 5', 4, 'false'],
    ['not(> 1 and < 10)', 5, 'false'],
    ['x < 3', 5, 'false'],
    ['x < 3', false, 'true'],
    ['true, 1', 5, 'true'],
    ['not(false)', 5, 'true'],
    ['is defined(missing)', null, 'false'],
    ['-5', -5, 'true'],
    ['5,', 5, 'Expected'],
    ['[1..10] and true', 5, 'Expected'],
  ])('%s of %s is %s', (tests, input, json) => {
    if (json === 'Expected') expect(testInput(tests, input)).toMatch(/^Expected (?:a value|an operator)/);
    else expect(testInput(tests, input)).toBe(json);
  });
});

describe('evaluation', () => {
  test('an expression can be evaluated again with other variables', () => {
    const compiled = compileExpression('a + 1');
    if (isProblem(compiled)) throw new Error(compiled.problem);
    const results = [1, 2].map((a) => compiled.evaluate({ lookup: () => a }, clock));
    expect(results.map((result) => !isProblem(result) && result.value)).toEqual([2, 3]);
  });

  test('contexts of the caller are asked only for what is read', () => {
    const asked: string[] = [];
    const context = contextOf(new Map([['a', 1]]));
    const lazy = {
      kind: 'context' as const,
      get: (name: string) => {
        asked.push(name);
        return context.get(name);
      },
      names: () => context.names(),
    };
    const compiled = compileExpression('v.a + 1');
    if (isProblem(compiled)) throw new Error(compiled.problem);
    const evaluation = compiled.evaluate({ lookup: () => lazy }, clock);
    expect(!isProblem(evaluation) && evaluation.value).toBe(2);
    expect(asked).toEqual(['a']);
  });
});
