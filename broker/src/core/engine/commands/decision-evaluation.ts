/**
 * Processor of DECISION_EVALUATION EVALUATE: evaluates a decision for a client. A failed evaluation
 * is an answer, too.
 */

import type { Scope } from '../../feel/expression.ts';
import { fromVariable } from '../../feel/json.ts';
import { documentEntries } from '../../protocol/document.ts';
import { wireKey } from '../../protocol/key.ts';
import { DEFINITION_NOT_FOUND } from '../../protocol/reasons.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { recordEvaluation } from '../bpmn/lifecycle/decision.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { redirectNewWork } from '../routing/routing.ts';

export const decisionEvaluationCommands: Processors<'DECISION_EVALUATION'> = { EVALUATE: evaluate };

function evaluate(p: Processing, command: RecordOf<'DECISION_EVALUATION'>): Rejection | undefined {
  const elsewhere = redirectNewWork(p);
  if (elsewhere !== undefined) return elsewhere;
  const { decisionId, decisionKey, variables, tenantId } = command.value;
  const byId = decisionId !== '';
  const row = byId ? p.state.decisions.versions.latest(tenantId, decisionId) : p.state.decisions.get(decisionKey);
  if (row?.value.tenantId !== tenantId) {
    const name = byId ? decisionId : String(wireKey(p.config.deploymentPartition, decisionKey));
    return rejection(
      'INVALID_ARGUMENT',
      `Expected to evaluate decision '${name}', but no decision found for ${byId ? 'id' : 'key'} '${name}'`,
      DEFINITION_NOT_FOUND,
    );
  }
  const event = recordEvaluation(p, row, scopeOf(variables), {});
  // The record holds JSON. The client gets an empty text if there is no output.
  const decisionOutput = event.value.failedDecisionId === '' ? event.value.decisionOutput : '';
  p.answer({ ...event, value: { ...event.value, decisionOutput } });
  return undefined;
}

function scopeOf(variables: string): Scope {
  const entries = documentEntries(variables);
  return {
    lookup(name) {
      const json = entries.get(name);
      return json === undefined ? undefined : fromVariable(json);
    },
  };
}
