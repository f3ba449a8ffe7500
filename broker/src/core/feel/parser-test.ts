/** Parses FEEL's unary tests of an input value: after `in`, and in the input entries of decision tables. */
import type { Cursor } from './cursor.ts';
import type { Node, Test } from './node.ts';

/** What follows `in`: one test, or several in parentheses. */
export function parseInTests(cursor: Cursor): readonly Test[] {
  if (!cursor.at('(')) return [parseTest(cursor)];
  cursor.next();
  const first = parseJoinedTests(cursor);
  if (first.type === 'value' && cursor.take('..')) return [openRange(cursor, first.value)];
  const tests = [first];
  while (cursor.take(',')) tests.push(parseTest(cursor));
  cursor.expect(')');
  return tests.map(computed);
}

/**
 * Marks a test as computed. In parentheses or beside other tests, a literal counts as the test's result and is not compared with the input,
 * so `true` then matches every input.
 */
function computed(test: Test): Test {
  return test.type === 'value' ? { ...test, isLiteral: false } : test;
}

function openRange(cursor: Cursor, start: Node): Test {
  const end = cursor.expression();
  const endIncluded = cursor.at(']');
  if (!cursor.take(']') && !cursor.take(')') && !cursor.take('[')) cursor.stop("']', ')' or '['");
  return { type: 'within', range: { type: 'range', start, end, startIncluded: false, endIncluded } };
}

/** A whole input entry: `-`, `not(...)`, or tests separated by commas. */
export function parseUnaryTests(cursor: Cursor): Node {
  if (cursor.at('-') && cursor.peek(1).kind === 'end') {
    cursor.next();
    return { type: 'tests', tests: [{ type: 'any' }] };
  }
  if (cursor.at('not') && cursor.at('(', 1)) {
    const negated = parseNot(cursor);
    if (negated !== undefined) return { type: 'tests', tests: [negated] };
  }
  const tests = parseTestList(cursor);
  // As in Zeebe 8.6, the last literal is still compared with the input.
  return { type: 'tests', tests: tests.map((test, i) => (i === tests.length - 1 ? test : computed(test))) };
}

function parseTestList(cursor: Cursor): readonly Test[] {
  const tests: Test[] = [];
  do tests.push(parseTest(cursor));
  while (cursor.take(','));
  return tests;
}

/** A test in parentheses, where `and` and `or` can join it with others: `(>= 1 and <= 10)`. */
function parseJoinedTests(cursor: Cursor): Test {
  const from = cursor.index;
  const test = parseTest(cursor);
  if (!cursor.at('and') && !cursor.at('or')) return test;
  cursor.resumeFrom(from, { type: 'tests', tests: [test] });
  return { type: 'value', value: cursor.expression(), isLiteral: false };
}

function parseTest(cursor: Cursor): Test {
  const operator = cursor.comparison();
  if (operator !== undefined) {
    cursor.next();
    return { type: 'compare', operator, operand: cursor.sum() };
  }
  if (cursor.at('[') || cursor.at(']')) {
    // A range ends the test: in `x in [1..10] and y`, the `and` does not belong to it. After a list
    // the expression continues.
    const from = cursor.index;
    const operand = cursor.operand();
    if (operand.type === 'range') return { type: 'within', range: operand };
    cursor.resumeFrom(from, operand);
  }
  const isParenthesized = cursor.at('(');
  const value = cursor.expression();
  return value.type === 'range'
    ? { type: 'within', range: value }
    : { type: 'value', value, isLiteral: value.type === 'literal' && !isParenthesized };
}

/**
 * Parses `not(test, ...)`. If this is the beginning of a longer expression, the cursor goes back
 * and the result is undefined.
 */
function parseNot(cursor: Cursor): Test | undefined {
  const from = cursor.index;
  cursor.index += 2;
  const tests = parseTestList(cursor);
  if (cursor.take(')') && cursor.peek().kind === 'end') {
    return { type: 'not', tests: tests.map(computed) };
  }
  cursor.index = from;
  return undefined;
}
