/**
 * Evaluates deployed decisions. The record DECISION_EVALUATION holds every decision that was
 * evaluated.
 */
import { type DecisionResult, evaluateDecision } from '../../../dmn/evaluate-decision.ts';
import type { Scope } from '../../../feel/expression.ts';
import type { Binding, CalledDecision } from '../../../model/executable.ts';
import { NO_KEY } from '../../../protocol/key.ts';
import { isProblem } from '../../../protocol/problem.ts';
import type { RecordOf } from '../../../protocol/record.ts';
import type { Value } from '../../../protocol/value-types.ts';
import { bindingText, boundVersion } from '../../processing/bound-version.ts';
import { type ElementContext, type Failure, failure } from '../../processing/element-context.ts';
import { clockOf, scopeOf, stringOf } from '../../processing/expressions.ts';
import type { Processing } from '../../processing/processing.ts';
import type { DecisionRow } from '../../state/decisions.ts';

/**
 * Evaluates a decision and writes EVALUATED or FAILED. `members` says where the evaluation belongs.
 */
export function recordEvaluation(
  p: Processing,
  { value: decision }: DecisionRow,
  scope: Scope,
  members: Partial<Value<'DECISION_EVALUATION'>>,
): RecordOf<'DECISION_EVALUATION'> {
  const graph = p.models.decisions(decision.decisionRequirementsKey);
  const result = evaluateDecision(graph, decision.decisionId, scope, clockOf(p), p.evaluationBudget);
  return p.emit('DECISION_EVALUATION', result.failure === undefined ? 'EVALUATED' : 'FAILED', p.nextKey(), {
    decisionKey: decision.decisionKey,
    decisionId: decision.decisionId,
    decisionName: decision.decisionName,
    decisionVersion: decision.version,
    decisionRequirementsId: decision.decisionRequirementsId,
    decisionRequirementsKey: decision.decisionRequirementsKey,
    decisionOutput: result.output,
    failedDecisionId: result.failure?.decisionId ?? '',
    evaluationFailureMessage: result.failure?.message ?? '',
    evaluatedDecisions: evaluatedOf(p, decision, result),
    tenantId: decision.tenantId,
    ...members,
  });
}

/** The evaluated decisions with their keys. Knowledge models have no key. */
function evaluatedOf(p: Processing, asked: Value<'DECISION'>, result: DecisionResult): Value<'DECISION_EVALUATION'>['evaluatedDecisions'] {
  const byId = new Map<string, Value<'DECISION'>>();
  for (const key of p.state.decisions.ofRequirements(asked.decisionRequirementsKey)) {
    const row = p.state.decisions.get(key);
    if (row !== undefined) byId.set(row.value.decisionId, row.value);
  }
  return result.evaluated.map((one) => {
    const decision = byId.get(one.decisionId);
    return { ...one, decisionKey: decision?.decisionKey ?? NO_KEY, decisionVersion: decision?.version ?? -1, tenantId: asked.tenantId };
  });
}

/** The binding of a called decision. Its version tag may be an expression. */
function bindingOf(p: Processing, { binding, versionTag }: CalledDecision, scope: Scope): Binding | Failure {
  if (versionTag === undefined) return binding;
  const tag = stringOf(p, { kind: 'feel', expression: versionTag }, scope);
  return isProblem(tag) ? tag : { kind: 'versionTag', tag };
}

/** Evaluates the decision of a business rule task. Returns its output as JSON. */
export function evaluateCalledDecision(context: ElementContext, called: CalledDecision): string | Failure {
  const { p, instance } = context;
  const scope = scopeOf(p, context.key);
  const id = stringOf(p, called.decisionId, scope);
  if (isProblem(id)) return id;
  const binding = bindingOf(p, called, scope);
  if (isProblem(binding)) return binding;
  const row = boundVersion(context, p.state.decisions.versions, id, binding);
  if (row === undefined) {
    const where = bindingText(binding);
    return failure('CALLED_DECISION_ERROR', `Expected to evaluate decision '${id}', but no decision found for id '${id}'${where}`);
  }
  const { value } = recordEvaluation(p, row, scope, {
    bpmnProcessId: instance.bpmnProcessId,
    processDefinitionKey: instance.processDefinitionKey,
    processInstanceKey: instance.processInstanceKey,
    elementId: instance.elementId,
    elementInstanceKey: context.key,
  });
  return value.failedDecisionId === '' ? value.decisionOutput : failure('DECISION_EVALUATION_ERROR', value.evaluationFailureMessage);
}
