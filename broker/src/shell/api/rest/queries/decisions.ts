/** Queries about decisions: definitions, requirements with their DMN files, and evaluations. */
import { JsonText, type Operation, writeJson } from '../operation.ts';
import { evaluatedInput, type MatchedRule, matchedRule, matchedRuleOf } from '../operations/evaluation.ts';
import { list, text } from '../shape.ts';
import { asker, fieldNames, itemSchema, projected, search } from './ask.ts';
import { deployedFile, get, getFile } from './get.ts';
import { withNewerMembers } from './newer-members.ts';

/** Fields of decision instances that searches do not return. */
const DETAILS = ['evaluatedInputs', 'matchedRules', 'decisionRequirementsKey'];
const SEARCHED = fieldNames('decisionInstances', DETAILS);
const decisionInstance = {
  allOf: [
    itemSchema('decisionInstances', SEARCHED),
    { type: 'object', properties: { evaluatedInputs: list(evaluatedInput).schema, matchedRules: list(matchedRule).schema } },
  ],
};

export const decisionQueries: readonly Operation[] = [
  search({
    id: 'searchDecisionDefinitions',
    path: '/decision-definitions/search',
    summary: 'Searches decisions.',
    collection: 'decisionDefinitions',
  }),
  get({
    id: 'getDecisionDefinition',
    path: '/decision-definitions/{decisionDefinitionKey}',
    summary: 'Returns a decision.',
    collection: 'decisionDefinitions',
  }),
  {
    id: 'getDecisionDefinitionXML',
    method: 'GET',
    path: '/decision-definitions/{decisionDefinitionKey}/xml',
    summary: 'Returns the DMN file of a decision.',
    answer: text.schema,
    answerTypes: ['text/xml'],
    run: async (request, _body, context) => {
      const { decisionDefinitionKey = '' } = request.path;
      const { decisionRequirementsKey } = await asker(request, context).get('decisionDefinitions', decisionDefinitionKey);
      const { content } = await deployedFile(decisionRequirementsKey, request, context);
      return { contentType: 'text/xml; charset=utf-8', body: content };
    },
  },
  search({
    id: 'searchDecisionRequirements',
    path: '/decision-requirements/search',
    summary: 'Searches decision requirements: the graphs that decisions belong to.',
    collection: 'decisionRequirements',
  }),
  get({
    id: 'getDecisionRequirements',
    path: '/decision-requirements/{decisionRequirementsKey}',
    summary: 'Returns decision requirements.',
    collection: 'decisionRequirements',
  }),
  getFile({
    id: 'getDecisionRequirementsXML',
    path: '/decision-requirements/{decisionRequirementsKey}/xml',
    summary: 'Returns the DMN file of decision requirements.',
    contentType: 'text/xml',
  }),
  search({
    id: 'searchDecisionInstances',
    path: '/decision-instances/search',
    summary: 'Searches evaluated decisions.',
    collection: 'decisionInstances',
    without: DETAILS,
  }),
  {
    id: 'getDecisionInstance',
    method: 'GET',
    path: '/decision-instances/{decisionEvaluationInstanceKey}',
    summary: 'Returns an evaluated decision with its inputs and matched rules.',
    answer: decisionInstance,
    run: async (request, _body, context) => {
      const ask = asker(request, context);
      const item = await ask.get('decisionInstances', request.path['decisionEvaluationInstanceKey'] ?? '');
      const [complete = item] = await withNewerMembers('decisionInstances', [item], ask);
      const rules = JSON.parse(item.matchedRules) as readonly MatchedRule[];
      const body = {
        ...projected(complete, SEARCHED),
        evaluatedInputs: new JsonText(item.evaluatedInputs),
        matchedRules: rules.map(matchedRuleOf),
      };
      return { body: writeJson(body) };
    },
  },
];
