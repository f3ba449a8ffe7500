/** Draws filters whose operands are values of the items, or near them. */

import type { CollectionName } from '../../../broker/src/shell/downstream/read-model/collections.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { chance, pick } from '../../simulation/fuzz/choice.ts';
import { fieldsOf, kindOf, type Members, valueOf, type World } from './plain-evaluator.ts';
import { JSON_TEXTS, START_MS, TEXTS } from './random-rows.ts';

const EQUALITY = ['$eq', '$neq', '$in', '$notIn', '$exists'];
const RANGES = ['$gt', '$gte', '$lt', '$lte'];
const VARIABLE_FIELDS: Readonly<Partial<Record<CollectionName, readonly string[]>>> = {
  processInstances: ['variables'],
  userTasks: ['processInstanceVariables', 'localVariables'],
};
/** Where the operands come from, for fields that are about other items. */
const SOURCES: Readonly<Record<string, readonly [CollectionName, string]>> = {
  ancestorProcessInstanceKey: ['processInstances', 'processInstanceKey'],
  ancestorElementInstanceKey: ['elementInstances', 'elementInstanceKey'],
  batchOperationKey: ['batchOperationItems', 'batchOperationKey'],
  batchOperationId: ['batchOperationItems', 'batchOperationKey'],
  incidentErrorHashCode: ['incidents', 'errorHashCode'],
};

/** Returns each field of a collection with each operator that it accepts. */
export function fieldsWithOperators(collection: CollectionName): readonly (readonly [name: string, operator: string])[] {
  return [...Object.keys(fieldsOf(collection)), ...(VARIABLE_FIELDS[collection] ?? [])].flatMap((name) => {
    const kind = kindOf(collection, name);
    const isKeysOnly = kind === 'list' || name.startsWith('ancestor');
    const operators = isKeysOnly
      ? ['$eq', '$in']
      : [...EQUALITY, ...(kind === 'flag' ? [] : RANGES), ...(kind === 'flag' || kind === 'date' ? [] : ['$like'])];
    return operators.map((operator) => [name, operator] as const);
  });
}

/** Draws filters for the items of one collection. */
export class RandomFilters {
  readonly #random: Random;
  readonly #world: World;
  readonly #collection: CollectionName;

  constructor(random: Random, world: World, collection: CollectionName) {
    this.#random = random;
    this.#world = world;
    this.#collection = collection;
  }

  /** One operator on one field. */
  single(name: string, operator: string): Members {
    if (!(name in fieldsOf(this.#collection)))
      return { [name]: [{ name: pick(this.#random, ['a', 'A', 'ab']), value: this.#condition('variables', 'value', operator) }] };
    if (kindOf(this.#collection, name) === 'list') return { [name]: [pick(this.#random, TEXTS)] };
    return { [name]: this.#condition(this.#collection, name, operator) };
  }

  /** Several fields, with `$or` and `$and`. */
  combined(depth = 2): Members {
    const random = this.#random;
    const draw = (): Members => this.single(...pick(random, fieldsWithOperators(this.#collection)));
    const inner = depth > 0 && chance(random, 0.7) ? { [pick(random, ['$or', '$or', '$and'])]: [this.combined(depth - 1), draw()] } : {};
    return { ...draw(), ...(chance(random, 0.3) && draw()), ...inner };
  }

  #condition(collection: CollectionName, name: string, operator: string): unknown {
    const random = this.#random;
    const draw = (): unknown => this.#operand(collection, name);
    if (operator === '$exists') return { $exists: chance(random, 0.5) };
    if (operator === '$like') return { $like: this.#pattern(String(draw())) };
    if (operator === '$in' || operator === '$notIn') {
      const withNull = fieldsOf(collection)[name]?.isNullable === true && chance(random, 0.3) ? [null] : [];
      return { [operator]: [...Array.from({ length: pick(random, [1, 2, 9]) }, draw), ...withNull] };
    }
    if (RANGES.includes(operator) && kindOf(collection, name) === 'json')
      return {
        [operator]: pick(
          random,
          JSON_TEXTS.filter((text) => /^["\d-]/.test(text)),
        ),
      };
    return operator === '$eq' && chance(random, 0.5) ? draw() : { [operator]: draw() };
  }

  #operand(collection: CollectionName, name: string): unknown {
    const random = this.#random;
    const kind = kindOf(collection, name);
    const { enumValues = [], unusedValues = [] } = fieldsOf(collection)[name] ?? {};
    if (kind === 'json') return pick(random, [...JSON_TEXTS, 'Müller', 'a']);
    if (kind === 'flag') return chance(random, 0.5);
    if (kind === 'enum') return pick(random, chance(random, 0.8) ? enumValues.slice(0, 6) : [...enumValues, ...unusedValues]);
    if (kind === 'date') {
      const local = new Date(START_MS + random.integer(4) + 3_600_000).toISOString().slice(0, -1);
      return pick(random, [`${local}+01:00`, `${local}+01:00[Europe/Paris]`, new Date(START_MS + random.integer(4)).toISOString()]);
    }
    const [from, field] = SOURCES[name] ?? [collection, name];
    const value = valueOf(this.#world, from, pick(random, this.#world[from]), field);
    if (value === null) return kind === 'key' || kind === 'integer' ? '2' : pick(random, TEXTS);
    return kind === 'map' ? JSON.stringify(value) : kind === 'text' && chance(random, 0.3) ? pick(random, TEXTS) : value;
  }

  #pattern(text: string): string {
    const characters = Array.from(text)
      .slice(0, 30)
      .map((one) => (/[*?\\]/.test(one) ? `\\${one}` : one));
    const at = this.#random.integer(characters.length + 1);
    const [start, end] = [characters.slice(0, at).join(''), characters.slice(at + 1).join('')];
    return pick(this.#random, [`${start}*`, `*${end}`, `${start}?${end}`, characters.join('')]);
  }
}
