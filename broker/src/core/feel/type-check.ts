/** Checks the types of FEEL values. DMN 1.5, 10.3.2.9. */
import { expectReadable } from './envelope.ts';
import { MEMBER_LEVELS } from './levels.ts';
import type { Node } from './node.ts';
import type { Budget, Code } from './run.ts';
import { ANY_TYPE, type FeelType, type NamedTypes } from './type.ts';
import { type FeelFunction, type FeelValue, feelTypeName, isContext, isFunction, isList, isRange } from './value.ts';

/** Most type definitions that refer to each other in a row. A definition may refer to itself. */
const ALIASES_MAX = 50;

const TYPE_SPELLINGS: Readonly<Record<string, string>> = {
  'day-time-duration': 'days and time duration',
  'year-month-duration': 'years and months duration',
  dateTime: 'date and time',
  dayTimeDuration: 'days and time duration',
  yearMonthDuration: 'years and months duration',
};

/** The type that a name refers to, or the name itself if the model does not define it. */
function resolved(type: FeelType, types: NamedTypes): FeelType {
  let found = type;
  for (let left = ALIASES_MAX; left > 0 && found.kind === 'named'; left--) {
    const defined = types.get(found.name);
    if (defined === undefined) return found;
    found = defined;
  }
  return found;
}

/** Whether a value has a type. Null has none, and an unknown type has no values. */
function isOfType(value: FeelValue, wanted: FeelType, types: NamedTypes, budget: Budget): boolean {
  if (value === null) return false;
  const type = resolved(wanted, types);
  if (type.kind !== 'named' || type.name !== 'Any') expectReadable(value);
  /** Inside of a value, null fits every type, but a missing entry fits none. */
  const isMember = (member: FeelValue | undefined, of: FeelType): boolean =>
    member !== undefined && (member === null || isOfType(member, of, types, budget));
  switch (type.kind) {
    case 'named':
      return type.name === 'Any' || feelTypeName(value) === (TYPE_SPELLINGS[type.name] ?? type.name);
    case 'list':
      return isList(value) && budget.nested(MEMBER_LEVELS, () => value.every((item) => isMember(item, type.item)));
    case 'range':
      return (
        isRange(value) &&
        budget.nested(MEMBER_LEVELS, () => [value.start, value.end].every((end) => end === undefined || isMember(end, type.item)))
      );
    case 'context':
      return isContext(value) && budget.nested(MEMBER_LEVELS, () => [...type.entries].every(([name, of]) => isMember(value.get(name), of)));
    case 'function':
      return isFunction(value) && isOfSignature(value, type, types, budget);
  }
}

function isOfSignature(value: FeelFunction, type: Extract<FeelType, { kind: 'function' }>, types: NamedTypes, budget: Budget): boolean {
  if (value.parameters.length !== type.parameters.length) return false;
  const { signature } = value;
  if (signature === undefined) return true;
  const takesAll = type.parameters.every((parameter, i) => fits(parameter, signature.parameters[i], types, budget));
  return takesAll && (signature.result === undefined || fits(signature.result, type.result, types, budget));
}

/** Whether every value of one type also has the other. */
function fits(narrow: FeelType, wide: FeelType | undefined, types: NamedTypes, budget: Budget): boolean {
  return (
    wide === undefined || budget.nested(MEMBER_LEVELS, () => fitsResolved(resolved(narrow, types), resolved(wide, types), types, budget))
  );
}

function fitsResolved(a: FeelType, b: FeelType, types: NamedTypes, budget: Budget): boolean {
  if (b.kind === 'named') return b.name === 'Any' || b.name === (a.kind === 'named' ? a.name : a.kind);
  if ((a.kind === 'list' && b.kind === 'list') || (a.kind === 'range' && b.kind === 'range')) return fits(a.item, b.item, types, budget);
  if (a.kind === 'context' && b.kind === 'context') {
    return [...b.entries].every(([name, of]) => {
      const entry = a.entries.get(name);
      return entry !== undefined && fits(entry, of, types, budget);
    });
  }
  if (a.kind !== 'function' || b.kind !== 'function' || a.parameters.length !== b.parameters.length) return false;
  return b.parameters.every((parameter, i) => fits(parameter, a.parameters[i], types, budget)) && fits(a.result, b.result, types, budget);
}

/**
 * Converts an argument to the type of its parameter: the value itself, the only item of a list, or
 * a list of the value. Null if none of them fits. DMN 1.5, 10.3.2.9.4.
 */
export function coerced(value: FeelValue, type: FeelType, types: NamedTypes, budget: Budget): FeelValue {
  if (value === null || isOfType(value, type, types, budget)) return value;
  const [only] = isList(value) && value.length === 1 ? value : [];
  if (only !== undefined && isOfType(only, type, types, budget)) return only;
  const list = resolved(type, types);
  return list.kind === 'list' && isOfType(value, list.item, types, budget) ? [value] : null;
}

/** Code for `value instance of type`: null is of no type, an unknown type has no values. */
export function compileInstance(value: Code, type: FeelType, types: NamedTypes): Code {
  return (env) => {
    const found = value(env);
    if (typeof found === 'object') env.run.step();
    return isOfType(found, type, types, env.run.budget);
  };
}

/** The type of a part, as far as its syntax shows it. */
export function typeOfForm(node: Node): FeelType | undefined {
  if (node.type === 'literal') return node.value === null ? undefined : { kind: 'named', name: feelTypeName(node.value) };
  if (node.type === 'context') {
    return { kind: 'context', entries: new Map(node.entries.map(({ name, value }) => [name, typeOfForm(value) ?? ANY_TYPE])) };
  }
  return undefined;
}
