/**
 * Input and output mappings. They are evaluated in order, and each one sees the results of those
 * before it.
 */
import { Envelope } from '../../../feel/envelope.ts';
import { jsonLength, toJson } from '../../../feel/json.ts';
import { JSON_LENGTH_MAX } from '../../../feel/limits.ts';
import { contextOf, entriesOf, type FeelValue, isContext } from '../../../feel/value.ts';
import type { Mapping } from '../../../model/executable.ts';
import { documentOf } from '../../../protocol/document.ts';
import { isProblem } from '../../../protocol/problem.ts';
import { type ElementContext, type Failure, failure } from '../../processing/element-context.ts';
import { evaluateText, scopeOf } from '../../processing/expressions.ts';
import { bytesProblem } from '../../processing/instance-limits.ts';
import type { Processing } from '../../processing/processing.ts';
import { mergeVariables, setLocal, setVariable } from '../../processing/variables.ts';
import { isInnerInstance } from './subscriptions.ts';
import { takeTrigger } from './trigger.ts';

/** Applies `zeebe:input`. The results become local variables of the element, all or none. */
export function applyInputs(context: ElementContext): Failure | undefined {
  const { p, element, instance } = context;
  if (element.inputs.length === 0 || instance.elementType === 'MULTI_INSTANCE_BODY') return undefined;
  // None events have no use for inputs. Zeebe 8.6 ignores them, too.
  if (element.trigger === undefined && (element.type === 'INTERMEDIATE_THROW_EVENT' || element.type === 'END_EVENT')) return undefined;
  const targets = evaluateMappings(p, element.inputs, context.key, () => undefined);
  if (isProblem(targets)) return targets;
  for (const [name, value] of targets.values) setVariable(p, instance, context.key, name, toJson(value));
  return undefined;
}

/**
 * Passes on the variables of the trigger, for example the result of a job, when an element
 * completes. Without output mappings they are merged into the scopes above. With output mappings
 * they stay local, and only the results of the mappings are merged.
 */
export function applyOutputs(context: ElementContext, mapped: boolean, takesTrigger = true): Failure | undefined {
  const { p, element, instance } = context;
  const hasOutputs = mapped && element.outputs.length > 0 && instance.elementType !== 'MULTI_INSTANCE_BODY';
  // A process instance has a limit on the size of its variables. This element's own do not count, because they are about to be removed.
  const tooLarge = bytesProblem(p, instance.processInstanceKey, -p.state.variables.bytesOf(context.key));
  if (tooLarge !== undefined && (hasOutputs || (takesTrigger && hasTriggerVariables(context)))) return tooLarge;
  const trigger = takesTrigger ? takeTrigger(context) : undefined;
  if (trigger !== undefined && trigger.variables !== '{}') {
    if (hasOutputs) setLocal(p, instance, context.key, trigger.variables);
    else mergeVariables(p, instance, element.propagatesResult ? instance.flowScopeKey : context.key, trigger.variables);
  }
  return hasOutputs ? mapOutputs(context, instance) : undefined;
}

function hasTriggerVariables({ p, key }: ElementContext): boolean {
  return (p.state.triggers.first(key)?.variables ?? '{}') !== '{}';
}

function mapOutputs(context: ElementContext, instance: ElementContext['instance']): Failure | undefined {
  const { p, element } = context;
  const targets = evaluateMappings(p, element.outputs, context.key, (name) => scopeOf(p, instance.flowScopeKey).lookup(name));
  if (isProblem(targets)) return targets;
  // Local variables of the element keep their values. Only the output element of a loop, which is
  // local to each round, can be set by a mapping.
  const from = isInnerInstance(context) ? context.key : instance.flowScopeKey;
  mergeVariables(p, instance, from, documentOf([...targets.values].map(([name, value]) => [name, toJson(value)] as const)));
  return undefined;
}

type Targets = { readonly values: ReadonlyMap<string, FeelValue> } | Failure;

/** Evaluates mappings in order. `existing` gives the context that a target with a dot extends. */
function evaluateMappings(
  p: Processing,
  mappings: readonly Mapping[],
  scopeKey: number,
  existing: (name: string) => FeelValue | undefined,
): Targets {
  const values = new Map<string, FeelValue>();
  const scope = scopeOf(p, scopeKey, values);
  for (const mapping of mappings) {
    const named = mapping.variable === undefined ? undefined : variableOf(p, mapping.variable, scopeKey, values);
    const outcome = named === undefined ? evaluateText(p, mapping.source, scope) : { value: named };
    if (isProblem(outcome)) return failure('IO_MAPPING_ERROR', outcome.problem);
    const [name, ...path] = mapping.target;
    if (name === undefined) continue;
    const base = path.length === 0 ? undefined : (values.get(name) ?? existing(name));
    const envelope = envelopeAround(base, path);
    if (envelope !== undefined)
      return failure('IO_MAPPING_ERROR', `The target '${mapping.target.join('.')}' cannot be set: ${envelope.problem}`);
    values.set(name, nested(base, path, outcome.value));
  }
  return fit(values)
    ? { values }
    : failure('IO_MAPPING_ERROR', `Expected targets of at most ${JSON_LENGTH_MAX} characters together, but they have more`);
}

/**
 * The envelope, a value that a payload codec has encrypted or offloaded, into which a target with dots would write. That is not possible.
 */
function envelopeAround(base: FeelValue | undefined, path: readonly string[]): Envelope | undefined {
  let value = base;
  for (const name of path) {
    if (value instanceof Envelope) return value;
    value = value !== undefined && isContext(value) ? value.get(name) : undefined;
  }
  return undefined;
}

/** The value for a mapping that names a variable. An existing variable wins over the result of an earlier mapping with that name. */
function variableOf(p: Processing, name: string, scopeKey: number, earlier: ReadonlyMap<string, FeelValue>): FeelValue | undefined {
  const value = scopeOf(p, scopeKey).lookup(name);
  return value === undefined ? earlier.get(name) : value;
}

/**
 * Whether the results are small enough: each goes into one record, and all of them into one step.
 */
function fit(values: ReadonlyMap<string, FeelValue>): boolean {
  let left = JSON_LENGTH_MAX;
  for (const value of values.values()) left -= jsonLength(value, left);
  return left >= 0;
}

/**
 * Puts `value` at `path` inside `base`. Missing levels become contexts; a level that is no context
 * becomes null.
 */
function nested(base: FeelValue | undefined, path: readonly string[], value: FeelValue): FeelValue {
  const [name, ...rest] = path;
  if (name === undefined) return value;
  if (base !== undefined && base !== null && !isContext(base)) return null;
  const entries = base === undefined || base === null ? new Map<string, FeelValue>() : entriesOf(base);
  entries.set(name, nested(entries.get(name), rest, value));
  return contextOf(entries);
}
