/** Evaluates the logic (boxed expressions) of DMN decisions and knowledge models, part by part. */
import type { Scope } from '../feel/expression.ts';
import { EvaluationError } from '../feel/run.ts';
import { contextOf, type FeelFunction, type FeelValue, isContext, isFunction, isList } from '../feel/value.ts';
import type { Logic, NamedLogic, Parameter } from './decision-model.ts';
import { checkType, DecisionError, type DecisionRun, NamesScope, type TableTrace } from './decision-run.ts';
import { KNOWLEDGE_DEPTH_MAX } from './dmn-limits.ts';
import { evaluateTable } from './evaluate-table.ts';

type LogicOf<Type extends Logic['type']> = Extract<Logic, { readonly type: Type }>;

/**
 * Returns the value of the logic. If the logic is a decision table, `trace` gets its inputs and matched rules. Those of nested tables are
 * dropped.
 */
export function evaluateLogic(logic: Logic, scope: Scope, run: DecisionRun, trace: TableTrace = noTrace()): FeelValue {
  return run.budget.nested(LOGIC_LEVELS, () => valueOf(logic, scope, run, trace));
}

/** The share of the budget's limit on stack depth that each nested piece of logic takes. */
const LOGIC_LEVELS = 5;

function valueOf(logic: Logic, scope: Scope, run: DecisionRun, trace: TableTrace): FeelValue {
  switch (logic.type) {
    case 'literal':
      return run.value(logic.expression, scope);
    case 'table':
      return evaluateTable(logic, scope, run, trace);
    case 'context':
      return evaluateContext(logic, scope, run);
    case 'list':
      return logic.items.map((item) => evaluateLogic(item, scope, run));
    case 'relation':
      return logic.rows.map((row) => contextOf(entriesOf(row, scope, run)));
    case 'invocation':
      return evaluateInvocation(logic, scope, run);
    case 'function':
      return functionOf(logic, scope, run);
    case 'conditional':
      return evaluateLogic(evaluateLogic(logic.condition, scope, run) === true ? logic.then : logic.otherwise, scope, run);
    case 'for':
      return evaluateFor(logic, scope, run);
    case 'filter':
      return evaluateFilter(logic, scope, run);
    case 'quantified':
      return evaluateQuantified(logic, scope, run);
  }
}

function noTrace(): TableTrace {
  return { evaluatedInputs: [], matchedRules: [] };
}

function checkedValue({ logic, typeRef }: NamedLogic, scope: Scope, run: DecisionRun): FeelValue {
  const value = evaluateLogic(logic, scope, run);
  checkType(value, typeRef);
  return value;
}

function entriesOf(entries: readonly NamedLogic[], scope: Scope, run: DecisionRun): ReadonlyMap<string, FeelValue> {
  return new Map(entries.map((entry) => [entry.name, checkedValue(entry, scope, run)]));
}

/** Each entry sees the entries before it. */
function evaluateContext({ entries, result }: LogicOf<'context'>, scope: Scope, run: DecisionRun): FeelValue {
  const values = new Map<string, FeelValue>();
  const inner = new NamesScope(scope, values);
  for (const entry of entries) values.set(entry.name, checkedValue(entry, inner, run));
  return result === undefined ? contextOf(values) : evaluateLogic(result, inner, run);
}

/** Calls a knowledge model or another function. If the call fails, the decision fails. */
function evaluateInvocation({ called, bindings }: LogicOf<'invocation'>, scope: Scope, run: DecisionRun): FeelValue {
  const target = 'name' in called ? (scope.lookup(called.name) ?? null) : run.value(called.expression, scope);
  if (!isFunction(target)) {
    const text = 'name' in called ? called.name : called.expression.text;
    throw new DecisionError('error', `no function found with name '${text.slice(0, 200)}'`);
  }
  const bound = entriesOf(bindings, scope, run);
  const missing = target.parameters.find((parameter) => !bound.has(parameter));
  if (missing !== undefined) throw new DecisionError('error', `no parameter found with name '${missing}'`);
  if (target instanceof LogicFunction) return target.call(bound, new NamesScope(scope, bound));
  try {
    return target.invoke(target.parameters.map((parameter) => bound.get(parameter) ?? null));
  } catch (error) {
    if (error instanceof EvaluationError) throw new DecisionError(error.kind, error.message);
    throw error;
  }
}

/** How the body of a function is evaluated in the scope of its arguments. */
type Body = (scope: Scope) => FeelValue;

/** A function whose body is logic of the model. */
export class LogicFunction implements FeelFunction {
  readonly kind = 'function';
  readonly parameters: readonly string[];
  readonly #parameters: readonly Parameter[];
  readonly #scope: Scope;
  readonly #run: DecisionRun;
  readonly #body: Body;

  /** The body sees `scope` when an expression calls the function. */
  constructor(parameters: readonly Parameter[], scope: Scope, run: DecisionRun, body: Body) {
    this.parameters = parameters.map(({ name }) => name);
    this.#parameters = parameters;
    this.#scope = scope;
    this.#run = run;
    this.#body = body;
  }

  /** Called by an expression. A failure gives null, unless a limit was exceeded. */
  invoke(values: readonly FeelValue[]): FeelValue {
    const bound = new Map(this.parameters.map((name, i) => [name, values[i] ?? null]));
    try {
      return this.call(bound, new NamesScope(this.#scope, bound));
    } catch (error) {
      if (!(error instanceof DecisionError)) throw error;
      if (error.kind === 'limit') throw new EvaluationError('limit', error.message);
      return null;
    }
  }

  /** Calls the function with arguments that are already in the scope. */
  call(bound: ReadonlyMap<string, FeelValue>, scope: Scope): FeelValue {
    const run = this.#run;
    for (const { name, typeRef } of this.#parameters) checkType(bound.get(name) ?? null, typeRef);
    if (run.callDepth >= KNOWLEDGE_DEPTH_MAX)
      throw new DecisionError('limit', `there are more than ${KNOWLEDGE_DEPTH_MAX} calls inside each other`);
    run.step();
    run.callDepth++;
    try {
      return this.#body(scope);
    } finally {
      run.callDepth--;
    }
  }
}

function functionOf({ parameters, body }: LogicOf<'function'>, scope: Scope, run: DecisionRun): FeelValue {
  return new LogicFunction(parameters, scope, run, (inner) => evaluateLogic(body, inner, run));
}

/** The items of a list. Null has no items, and any other value is its own only item. */
function itemsOf(value: FeelValue): readonly FeelValue[] {
  if (value === null) return [];
  return isList(value) ? value : [value];
}

/** Copies the results so far for the variable `partial`. The list itself still grows, and would contain itself if a result contained it. */
function copied(results: readonly FeelValue[], run: DecisionRun): readonly FeelValue[] {
  run.budget.step(results.length);
  return results.slice();
}

function evaluateFor({ variable, source, body }: LogicOf<'for'>, scope: Scope, run: DecisionRun): FeelValue {
  const results: FeelValue[] = [];
  for (const item of itemsOf(evaluateLogic(source, scope, run))) {
    const inner = new NamesScope(scope, new Map([[variable, item]]));
    results.push(evaluateLogic(body, { lookup: (name) => (name === 'partial' ? copied(results, run) : inner.lookup(name)) }, run));
  }
  return results;
}

/** The match sees the item as `item` and, of a context, its entries. */
function evaluateFilter({ source, match }: LogicOf<'filter'>, scope: Scope, run: DecisionRun): FeelValue {
  return itemsOf(evaluateLogic(source, scope, run)).filter((item) => {
    const names = new Map<string, FeelValue>();
    if (isContext(item)) for (const name of item.names()) names.set(name, item.get(name) ?? null);
    names.set('item', item);
    return evaluateLogic(match, new NamesScope(scope, names), run) === true;
  });
}

/**
 * Three-valued logic: one decisive value decides; otherwise any value that is not a boolean makes
 * the result null.
 */
function evaluateQuantified({ decisive, variable, source, body }: LogicOf<'quantified'>, scope: Scope, run: DecisionRun): FeelValue {
  let answer: FeelValue = !decisive;
  for (const item of itemsOf(evaluateLogic(source, scope, run))) {
    const found = evaluateLogic(body, new NamesScope(scope, new Map([[variable, item]])), run);
    if (found === decisive) return decisive;
    if (typeof found !== 'boolean') answer = null;
  }
  return answer;
}
