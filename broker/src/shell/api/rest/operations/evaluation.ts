/** Evaluates decisions and expressions. */
import type { EvaluateDecisionResponse } from '@millrace/proto/gateway';
import type { EvaluateExpressionRequest, EvaluateExpressionResponse } from '@millrace/proto/v1/searches';
import { compileExpression } from '../../../../core/feel/expression.ts';
import { fromJson, toJson } from '../../../../core/feel/json.ts';
import { entriesOf, type FeelValue, isContext } from '../../../../core/feel/value.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { evaluateDecision } from '../../../gateway/service/commands/evaluate-decision.ts';
import { checkedVariables } from '../../../gateway/service/requests/request-fields.ts';
import { invalidRequest, refusedRequest } from '../../http/problem-document.ts';
import { command, type HistoryContext, JsonText, type Operation, type RestRequest, readBody, writeJson } from '../operation.ts';
import { asker } from '../queries/ask.ts';
import { visibleValues } from '../queries/user-tasks.ts';
import { anything, document, integer, key, list, nullable, object, optional, text } from '../shape.ts';
import { tenantId } from './common-members.ts';

const expressionBody = object({ expression: text, variables: optional(document), scopeKey: optional(key), tenantId });

/**
 * Evaluates an expression as a model would: a text without a leading `=` is a plain text. With a
 * scope, the expression sees its variables, too.
 */
export async function evaluateExpression(
  { expression, variables, scopeKey }: EvaluateExpressionRequest,
  request: RestRequest,
  context: HistoryContext,
): Promise<EvaluateExpressionResponse> {
  if (!expression.startsWith('=')) return { result: JSON.stringify(expression), warnings: [] };
  const checked = checkedVariables(variables);
  if (isProblem(checked)) throw refusedRequest(checked);
  const compiled = compileExpression(expression.slice(1));
  if (isProblem(compiled)) throw invalidRequest(compiled.problem);
  const given = fromJson(checked);
  const own = isContext(given) ? entriesOf(given) : new Map<string, FeelValue>();
  const scope = scopeKey === undefined ? undefined : await visibleValues(String(scopeKey), asker(request, context));
  const lookup = (name: string): FeelValue | undefined => {
    const value = own.get(name);
    const around = value === undefined ? scope?.get(name) : undefined;
    return around === undefined ? value : fromJson(around);
  };
  const { gateway } = context;
  const clock = { nowMs: gateway.clock.nowMs(), zone: gateway.timeZone, random: () => gateway.random.fraction() };
  const evaluated = compiled.evaluate({ lookup }, clock);
  if (isProblem(evaluated)) throw invalidRequest(evaluated.problem);
  return { result: toJson(evaluated.value), warnings: [...evaluated.warnings] };
}

export const evaluatedInput = object({ inputId: text, inputName: text, inputValue: text });

export const matchedRule = object({
  ruleId: text,
  ruleIndex: integer,
  evaluatedOutputs: list(
    object({ outputId: text, outputName: text, outputValue: text, ruleId: nullable(text), ruleIndex: nullable(integer) }),
  ),
});

const decisionAnswer = object({
  decisionDefinitionId: text,
  decisionDefinitionKey: key,
  decisionDefinitionName: text,
  decisionDefinitionVersion: integer,
  decisionEvaluationKey: key,
  decisionInstanceKey: key,
  decisionRequirementsId: text,
  decisionRequirementsKey: key,
  output: text,
  failedDecisionDefinitionId: nullable(text),
  failureMessage: nullable(text),
  tenantId: text,
  evaluatedDecisions: list(
    object({
      decisionDefinitionId: text,
      decisionDefinitionKey: key,
      decisionDefinitionName: text,
      decisionDefinitionVersion: integer,
      decisionDefinitionType: text,
      decisionEvaluationInstanceKey: text,
      output: text,
      tenantId: text,
      evaluatedInputs: list(evaluatedInput),
      matchedRules: list(matchedRule),
    }),
  ),
});

export interface MatchedRule {
  readonly ruleId: string;
  readonly ruleIndex: number;
  readonly evaluatedOutputs: readonly object[];
}

/** A rule as the API has it: each output names its rule again. */
export function matchedRuleOf({ ruleId, ruleIndex, evaluatedOutputs }: MatchedRule): MatchedRule {
  return { ruleId, ruleIndex, evaluatedOutputs: evaluatedOutputs.map((output) => ({ ...output, ruleId, ruleIndex })) };
}

function decisionReply(response: EvaluateDecisionResponse): object {
  return {
    decisionDefinitionId: response.decisionId,
    decisionDefinitionKey: response.decisionKey,
    decisionDefinitionName: response.decisionName,
    decisionDefinitionVersion: response.decisionVersion,
    decisionEvaluationKey: response.decisionEvaluationKey,
    decisionInstanceKey: response.decisionInstanceKey,
    decisionRequirementsId: response.decisionRequirementsId,
    decisionRequirementsKey: response.decisionRequirementsKey,
    output: response.decisionOutput,
    failedDecisionDefinitionId: response.failedDecisionId === '' ? null : response.failedDecisionId,
    failureMessage: response.failureMessage === '' ? null : response.failureMessage,
    tenantId: response.tenantId,
    evaluatedDecisions: response.evaluatedDecisions.map((decision) => ({
      decisionDefinitionId: decision.decisionId,
      decisionDefinitionKey: decision.decisionKey,
      decisionDefinitionName: decision.decisionName,
      decisionDefinitionVersion: decision.decisionVersion,
      decisionDefinitionType: decision.decisionType,
      decisionEvaluationInstanceKey: decision.decisionEvaluationInstanceKey,
      output: decision.decisionOutput,
      tenantId: decision.tenantId,
      evaluatedInputs: decision.evaluatedInputs,
      matchedRules: decision.matchedRules.map(matchedRuleOf),
    })),
  };
}

export const evaluations: readonly Operation[] = [
  command({
    id: 'evaluateDecision',
    method: 'POST',
    path: '/decision-definitions/evaluation',
    summary: 'Evaluates a deployed decision and all decisions that it requires.',
    rpc: evaluateDecision,
    body: object({ decisionDefinitionId: optional(text), decisionDefinitionKey: optional(key), variables: optional(document), tenantId }),
    request: (body) => {
      if ((body.decisionDefinitionId === undefined) === (body.decisionDefinitionKey === undefined))
        throw invalidRequest("use either 'decisionDefinitionId' or 'decisionDefinitionKey'");
      return {
        decisionId: body.decisionDefinitionId ?? '',
        decisionKey: body.decisionDefinitionKey ?? 0n,
        variables: body.variables ?? '',
        tenantId: body.tenantId ?? '',
      };
    },
    answer: decisionAnswer.schema,
    reply: decisionReply,
  }),
  {
    id: 'evaluateExpression',
    method: 'POST',
    path: '/expression/evaluation',
    summary: 'Evaluates a FEEL expression with the given variables. Expressions begin with "=", as in models.',
    body: expressionBody.schema,
    answer: object({ expression: text, result: anything, warnings: list(object({ message: text })), referencedSecrets: list(text) }).schema,
    run: async (request, body, context) => {
      const { expression, variables = '', scopeKey } = readBody(expressionBody, body);
      const { result, warnings } = await evaluateExpression({ expression, variables, scopeKey }, request, context);
      return {
        body: writeJson({
          expression,
          result: new JsonText(result),
          warnings: warnings.map((message) => ({ message })),
          referencedSecrets: [],
        }),
      };
    },
  },
];
