/**
 * Evaluates a decision and all decisions that it requires. Variables, time and random numbers are
 * arguments; failures are returned.
 */
import type { FeelClock, Scope } from '../feel/expression.ts';
import { type Budget, EvaluationError } from '../feel/run.ts';
import type { FeelValue } from '../feel/value.ts';
import type { Decision, DecisionGraph, GraphNode, KnowledgeModel } from './decision-model.ts';
import { checkType, DecisionError, DecisionRun, type EvaluatedDecision, NamesScope, type TableTrace } from './decision-run.ts';
import { evaluateLogic, LogicFunction } from './evaluate-logic.ts';

export type { EvaluatedDecision } from './decision-run.ts';

/** The result of an evaluation. */
export interface DecisionResult {
  /** JSON text; `null` after a failure. */
  readonly output: string;
  /**
   * The decision that failed, which may be a required one, and the cause:
   * `Expected to evaluate decision 'asked', but ...`.
   */
  readonly failure: { readonly decisionId: string; readonly message: string } | undefined;
  /**
   * Decisions and called knowledge models in the order in which they ended, once for each
   * evaluation. After a failure the last one is the decision that failed.
   */
  readonly evaluated: readonly EvaluatedDecision[];
}

/**
 * Evaluates a decision of the graph. Throws if the graph has no decision with this id. `budget`: steps that it
 * may take, by default `DECISION_STEPS_MAX`.
 */
export function evaluateDecision(
  graph: DecisionGraph,
  decisionId: string,
  scope: Scope,
  clock: FeelClock,
  budget?: Budget,
): DecisionResult {
  const run = new DecisionRun(graph, clock, budget);
  try {
    evaluateNode(decisionOf(graph, decisionId), scope, run);
    return { output: run.evaluated.at(-1)?.decisionOutput ?? 'null', failure: undefined, evaluated: run.evaluated };
  } catch (error) {
    if (!(error instanceof FailedDecisionError)) throw error;
    const message = `Expected to evaluate decision '${decisionId}', but ${error.message}`;
    return { output: 'null', failure: { decisionId: error.decisionId, message }, evaluated: run.evaluated };
  }
}

/** Carries the id of the failed decision through the decisions that require it. */
class FailedDecisionError extends Error {
  readonly decisionId: string;

  constructor(decisionId: string, message: string) {
    super(message);
    this.decisionId = decisionId;
  }
}

function decisionOf({ decisions }: DecisionGraph, id: string): Decision {
  const decision = decisions.get(id);
  if (decision === undefined) throw new Error(`Expected a decision of id '${id}' in the graph, but there is none`);
  return decision;
}

/** The share of the budget's limit on stack depth that a required decision takes while it is evaluated. */
const DECISION_LEVELS = 2;

function evaluateNode(decision: Decision, scope: Scope, run: DecisionRun): FeelValue {
  const names = new Map<string, FeelValue>();
  for (const id of decision.requiredDecisions) {
    const required = decisionOf(run.graph, id);
    names.set(
      required.variable,
      run.budget.nested(DECISION_LEVELS, () => evaluateNode(required, scope, run)),
    );
  }
  for (const [name, model] of knowledgeOf(decision, scope, run)) names.set(name, model);
  try {
    const inner = new NamesScope(scope, names);
    return traced(decision, run, (trace) => evaluateLogic(decision.logic, inner, run, trace), decision.typeRef);
  } catch (error) {
    if (error instanceof DecisionError || error instanceof EvaluationError) throw new FailedDecisionError(decision.id, error.message);
    throw error;
  }
}

/**
 * Evaluates a node and adds it to the list of results, also after a failure. The type is checked
 * after that.
 */
function traced(node: GraphNode, run: DecisionRun, evaluate: (trace: TableTrace) => FeelValue, typeRef = ''): FeelValue {
  const trace: TableTrace = { evaluatedInputs: [], matchedRules: [] };
  let decisionOutput = 'null';
  try {
    run.start();
    const value = evaluate(trace);
    decisionOutput = run.json(value);
    checkType(value, typeRef);
    return value;
  } finally {
    run.evaluated.push({ decisionId: node.id, decisionName: node.name, decisionType: node.type, decisionOutput, ...trace });
  }
}

/**
 * The functions that a node may call, by name. They see the variables, but not what the calling
 * decision requires.
 */
function knowledgeOf(node: GraphNode, scope: Scope, run: DecisionRun): readonly (readonly [string, LogicFunction])[] {
  return node.requiredKnowledge.flatMap((id) => {
    const model = run.graph.knowledge.get(id);
    return model === undefined ? [] : [[model.name, functionOf(model, scope, run)] as const];
  });
}

function functionOf(model: KnowledgeModel, scope: Scope, run: DecisionRun): LogicFunction {
  return new LogicFunction(model.parameters, scope, run, (callScope) => {
    const inner = new NamesScope(callScope, new Map(knowledgeOf(model, scope, run)));
    return traced(model, run, (trace) => evaluateLogic(model.logic, inner, run, trace));
  });
}
