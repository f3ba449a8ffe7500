/**
 * Estimates how deep the call stack can become while a FEEL expression is evaluated, in abstract *levels*. An evaluation has a fixed budget
 * of levels, so that a deep one fails alike on all replicas, and not wherever the real stack happens to end.
 */
import { childrenOf } from './names.ts';
import type { Node } from './node.ts';

/** Levels of a call, and of all parts that are neither operators nor loops. */
export const CALL_LEVELS = 3;
/** Levels of a value or type that is inside of another one, while they are compared. */
export const MEMBER_LEVELS = 4;
/** Levels of each iterator of a loop. */
const ITERATOR_LEVELS = 4;

/** Operators that run the parts inside of them directly. */
const OPERATORS: ReadonlySet<Node['type']> = new Set(['negate', 'arithmetic', 'comparison', 'and', 'or', 'between', 'if', 'path', 'range']);

function ownLevels(node: Node): number {
  if (node.type === 'for' || node.type === 'some' || node.type === 'every') return node.iterators.length * ITERATOR_LEVELS;
  return OPERATORS.has(node.type) ? 1 : CALL_LEVELS;
}

/**
 * The levels that the evaluation of an expression takes, or of the body of a function. Functions inside of it take their
 * levels when they are called.
 */
export function levelsOf(root: Node): number {
  let most = 0;
  const open = [{ node: root, outside: 0 }];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const levels = next.outside + ownLevels(next.node);
    most = Math.max(most, levels);
    if (next.node.type !== 'function') for (const node of childrenOf(next.node)) open.push({ node, outside: levels });
  }
  return most;
}
