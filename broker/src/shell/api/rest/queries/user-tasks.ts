/** Queries about user tasks: their variables and forms. */
import { decodeStoredText } from '../../../../core/protocol/decode-text.ts';
import type { Filter } from '../../../downstream/read-model/queries.ts';
import { type HistoryContext, type Operation, type RestReply, type RestRequest, writeJson } from '../operation.ts';
import { integer, key, object, text } from '../shape.ts';
import { type Asker, asker, search } from './ask.ts';
import { deployedFile, get } from './get.ts';

/** Most scopes around an element that are searched for variables. */
const SCOPES_MAX = 1000;

/** Returns the element instance and everything around it, from the inside to the process instance. */
async function scopesOf(elementInstanceKey: string, processInstanceKey: string, ask: Asker): Promise<readonly string[]> {
  const scopes: string[] = [];
  let scope = elementInstanceKey;
  while (scope !== processInstanceKey && scopes.length < SCOPES_MAX) {
    scopes.push(scope);
    scope = (await ask.get('elementInstances', scope)).elementInstanceScopeKey;
  }
  return [...scopes, processInstanceKey];
}

/**
 * Returns the values of all variables that a scope sees, as JSON text by name. The scope is an element
 * instance or a process instance.
 */
export async function visibleValues(scopeKey: string, ask: Asker): Promise<ReadonlyMap<string, string>> {
  const { items } = await ask.search('elementInstances', { filter: { elementInstanceKey: scopeKey }, page: { limit: 1 } });
  const scopes = items[0] === undefined ? [scopeKey] : await scopesOf(items[0].elementInstanceKey, items[0].processInstanceKey, ask);
  const values = new Map<string, string>();
  for (const scope of scopes) {
    const found = await ask.all('variables', { filter: { scopeKey: scope }, fullValues: true }, VARIABLES_MAX);
    for (const { name, value } of found) if (!values.has(name)) values.set(name, value);
  }
  return values;
}

/** Selects the variables that a task can see. */
async function visibleVariables(userTaskKey: string, ask: Asker): Promise<Filter<'variables'>> {
  const { elementInstanceKey, processInstanceKey } = await ask.get('userTasks', userTaskKey);
  return { scopeKey: { $in: await scopesOf(elementInstanceKey, processInstanceKey, ask) } };
}

/** Selects the variables that a task can see, without those that an inner scope hides. */
async function effectiveVariables(userTaskKey: string, ask: Asker): Promise<Filter<'variables'>> {
  const { elementInstanceKey, processInstanceKey } = await ask.get('userTasks', userTaskKey);
  const scopes = await scopesOf(elementInstanceKey, processInstanceKey, ask);
  const keys = new Map<string, string>();
  for (const scopeKey of scopes) {
    const items = await ask.all('variables', { filter: { scopeKey } }, VARIABLES_MAX);
    for (const { name, variableKey } of items) if (!keys.has(name)) keys.set(name, variableKey);
  }
  return { variableKey: keys.size === 0 ? NO_KEY : { $in: [...keys.values()] } };
}

/** Most variables of one scope. */
const VARIABLES_MAX = 10_000;
/** A key that no variable has, for a filter that must match nothing. */
const NO_KEY = '0';

export const formAnswer = object({ formKey: key, formId: text, version: integer, schema: text, tenantId: text });

export interface Form {
  readonly formKey: string;
  readonly formId: string;
  readonly version: number;
  readonly schema: string;
  readonly tenantId: string;
}

/** Reads a form with its schema from `collection`. Throws NOT_FOUND if it is not there. */
export async function formOf(
  formKey: string,
  request: RestRequest,
  context: HistoryContext,
  collection: 'forms' | 'deletedForms' = 'forms',
): Promise<Form> {
  const { formId, version, tenantId } = await asker(request, context).get(collection, formKey);
  const { content } = await deployedFile(formKey, request, context);
  return { formKey, formId, version, schema: decodeStoredText(content), tenantId };
}

/** Answers with a form, or with 204 if there is none. */
export function formReply(form: Form | undefined): RestReply {
  return form === undefined ? {} : { body: writeJson(form) };
}

export const userTaskQueries: readonly Operation[] = [
  search({
    id: 'searchUserTasks',
    path: '/user-tasks/search',
    summary: 'Searches user tasks, also by variables.',
    collection: 'userTasks',
  }),
  get({
    id: 'getUserTask',
    path: '/user-tasks/{userTaskKey}',
    summary: 'Returns a user task.',
    collection: 'userTasks',
  }),
  search({
    id: 'searchUserTaskVariables',
    path: '/user-tasks/{userTaskKey}/variables/search',
    summary: 'Searches the variables in all scopes around a user task.',
    collection: 'variables',
    condition: ({ userTaskKey = '' }, ask) => visibleVariables(userTaskKey, ask),
  }),
  search({
    id: 'searchUserTaskEffectiveVariables',
    path: '/user-tasks/{userTaskKey}/effective-variables/search',
    summary: 'Searches the variables that a user task sees: of those with the same name, the innermost.',
    collection: 'variables',
    condition: ({ userTaskKey = '' }, ask) => effectiveVariables(userTaskKey, ask),
  }),
  {
    id: 'getUserTaskForm',
    method: 'GET',
    path: '/user-tasks/{userTaskKey}/form',
    summary: 'Returns the form of a user task, or 204 if it has none.',
    answer: formAnswer.schema,
    run: async (request, _body, context) => {
      const ask = asker(request, context);
      const { formKey } = await ask.get('userTasks', request.path['userTaskKey'] ?? '');
      if (formKey === null) return {};
      const isDeleted = (await ask.search('deletedForms', { filter: { formKey } })).items.length > 0;
      return formReply(await formOf(formKey, request, context, isDeleted ? 'deletedForms' : 'forms'));
    },
  },
];
