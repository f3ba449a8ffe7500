/** Compiles FEEL's paths (`a.b`) and filters (`a[b]`) into closures. */

import { Envelope } from './envelope.ts';
import { MEMBER_LEVELS } from './levels.ts';
import { SCALE_MAX } from './limits.ts';
import type { Node } from './node.ts';
import { type FeelNumber, toIndex } from './number.ts';
import type { Code, CompilePart, Env, Run } from './run.ts';
import { propertyNames, propertyOf } from './temporal-property.ts';
import { warningText } from './text.ts';
import { asTemporal, type FeelContext, type FeelValue, isContext, isList, isNumber, isRange, kindOf } from './value.ts';

/** Code for `target.name`; over a list, the list of its items' values. */
export function compilePath(target: Code, name: string): Code {
  return (env) => valueAt(env.run, target(env), name);
}

/**
 * The value after a dot: an entry of a context, or a property of a date, time, duration or range.
 */
function valueAt(run: Run, target: FeelValue, name: string): FeelValue {
  run.step();
  if (target === null) return run.warn('NO_CONTEXT_ENTRY_FOUND', `No context entry found with key '${name}'. The context is null`);
  if (isContext(target)) return entryAt(run, target, name);
  if (isList(target)) return run.budget.nested(MEMBER_LEVELS, () => target.map((item) => valueAt(run, item, name)));
  return propertyAt(run, target, name);
}

function entryAt(run: Run, context: FeelContext, name: string): FeelValue {
  const value = context.get(name);
  if (value === undefined) {
    const names = [...context.names()].slice(0, 20).map((key) => `'${key}'`);
    return run.warn('NO_CONTEXT_ENTRY_FOUND', `No context entry found with key '${name}'. Available keys: ${names.join(', ')}`);
  }
  if (kindOf(value) === 'unreadable' && !(value instanceof Envelope))
    run.fail(`Expected entry '${name}' to have at most ${SCALE_MAX} digits, but it has more`);
  return value;
}

function propertyAt(run: Run, target: FeelValue, name: string): FeelValue {
  const temporal = asTemporal(target);
  if (temporal !== undefined) {
    const value = propertyOf(temporal, name);
    if (value !== undefined) return value;
  }
  if (isRange(target)) {
    if (name === 'start') return target.start ?? null;
    if (name === 'end') return target.end ?? null;
    if (name === 'start included') return target.startIncluded;
    if (name === 'end included') return target.endIncluded;
  }
  const names = temporal === undefined ? [] : propertyNames(temporal).map((key) => `'${key}'`);
  return run.warn(
    'NO_PROPERTY_FOUND',
    `No property found with name '${name}' of value '${warningText(target)}'. Available properties: ${names.join(', ')}`,
  );
}

/**
 * The names inside a filter: `item`, the item's own entries if it is a context, then those outside.
 */
class ItemEnv implements Env {
  readonly run: Run;
  readonly #outer: Env;
  readonly #item: FeelValue;

  constructor(outer: Env, item: FeelValue) {
    this.run = outer.run;
    this.#outer = outer;
    this.#item = item;
  }

  find(name: string): FeelValue | undefined {
    if (isContext(this.#item)) {
      const value = this.#item.get(name);
      if (value !== undefined) return value;
    }
    return name === 'item' ? this.#item : this.#outer.find(name);
  }
}

/** Conditions whose result is always a boolean are never an index. */
const BOOLEAN_CONDITIONS: ReadonlySet<Node['type']> = new Set(['comparison', 'and', 'or', 'between', 'in', 'instance', 'some', 'every']);

/**
 * Code for `target[condition]`: the item at an index, or the items for which the condition is true.
 * Indexes count from 1, negative ones from the end.
 */
export function compileFilter(target: Code, condition: Node, part: CompilePart): Code {
  const code = part(condition);
  const isIndexPossible = !BOOLEAN_CONDITIONS.has(condition.type);
  return (env) => {
    const list = target(env);
    if (!isList(list)) return env.run.warn('INVALID_TYPE', `Expected list but found '${warningText(list)}'`);
    if (isIndexPossible) {
      const index = env.run.withoutWarnings(() => code(env));
      if (isNumber(index)) return itemAt(list, index);
    }
    env.run.step(list.length);
    const first = list[0];
    const answer = first === undefined ? null : code(new ItemEnv(env, first));
    // If the condition is a number for the first item, it is an index.
    if (isIndexPossible && isNumber(answer)) return itemAt(list, answer);
    return list.filter((item, i) => (i === 0 ? answer : code(new ItemEnv(env, item))) === true);
  };
}

function itemAt(list: readonly FeelValue[], index: FeelNumber): FeelValue {
  const position = toIndex(index);
  if (position === 0) return null;
  return list[position > 0 ? position - 1 : list.length + position] ?? null;
}
