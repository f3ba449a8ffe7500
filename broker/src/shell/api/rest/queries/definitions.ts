/** Queries about what is deployed: process definitions with diagram, form and counts; other files. */
import { attribute, bpmnChildren, extension, extensions } from '../../../../core/model/xml/xml-element.ts';
import { decodeStoredXml } from '../../../../core/model/xml/xml-encoding.ts';
import { readXml } from '../../../../core/model/xml/xml-reader.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { type HistoryContext, type Operation, type RestRequest, writeJson } from '../operation.ts';
import { list, object } from '../shape.ts';
import { ask, asker, readJson, search, searchOf } from './ask.ts';
import { deployedFile, get, getFile } from './get.ts';
import { countsOf, elementCounts } from './instances.ts';
import { type Form, formAnswer, formOf, formReply } from './user-tasks.ts';

/** Fields of process definitions that only Millrace has. */
const OURS = ['deploymentTime'];

const EMBEDDED_FORM = 'camunda-forms:bpmn:';

/** The form of a start event: a deployed one, or one in the BPMN file with its schema. */
interface StartForm {
  readonly formId: string;
  readonly versionTag?: string | undefined;
  readonly schema?: string | undefined;
}

/** Returns undefined if the process has none. */
function startFormOf(file: Uint8Array, processId: string): StartForm | undefined {
  const definitions = readXml(decodeStoredXml(file));
  if (isProblem(definitions)) return undefined;
  const process = bpmnChildren(definitions, 'process').find((found) => attribute(found, 'id') === processId);
  if (process === undefined) return undefined;
  const [form] = bpmnChildren(process, 'startEvent').flatMap((start) => extension(start, 'formDefinition') ?? []);
  if (form === undefined) return undefined;
  const formId = attribute(form, 'formId');
  if (formId !== '')
    return { formId, versionTag: attribute(form, 'bindingType') === 'versionTag' ? attribute(form, 'versionTag') : undefined };
  const embedded = extensions(process, 'userTaskForm').find((one) => EMBEDDED_FORM + attribute(one, 'id') === attribute(form, 'formKey'));
  return embedded && { formId: attribute(embedded, 'id'), schema: embedded.text };
}

/** Returns the latest version of the form, if there is one. An embedded form has the key and the version of its process. */
export async function startForm(processDefinitionKey: string, request: RestRequest, context: HistoryContext): Promise<Form | undefined> {
  const asking = asker(request, context);
  const { hasStartForm, processDefinitionId, version, tenantId } = await asking.get('processDefinitions', processDefinitionKey);
  if (!hasStartForm) return undefined;
  const form = startFormOf((await deployedFile(processDefinitionKey, request, context)).content, processDefinitionId);
  if (form === undefined) return undefined;
  const { formId, versionTag, schema } = form;
  if (schema !== undefined) return { formKey: processDefinitionKey, formId, version, schema, tenantId };
  const filter = { formId, versionTag, tenantId };
  const forms = await asking.search('forms', { filter, sort: [{ field: 'version', order: 'DESC' }], page: { limit: 1 } });
  return forms.items[0] && (await formOf(forms.items[0].formKey, request, context));
}

export const definitionQueries: readonly Operation[] = [
  search({
    id: 'searchProcessDefinitions',
    path: '/process-definitions/search',
    summary: 'Searches process definitions.',
    collection: 'processDefinitions',
    without: OURS,
  }),
  get({
    id: 'getProcessDefinition',
    path: '/process-definitions/{processDefinitionKey}',
    summary: 'Returns a process definition.',
    collection: 'processDefinitions',
    without: OURS,
  }),
  getFile({
    id: 'getProcessDefinitionXML',
    path: '/process-definitions/{processDefinitionKey}/xml',
    summary: 'Returns the BPMN file of a process definition.',
    contentType: 'text/xml',
  }),
  {
    id: 'getStartProcessForm',
    method: 'GET',
    path: '/process-definitions/{processDefinitionKey}/form',
    summary: 'Returns the form of the start event, or 204 if it has none.',
    answer: formAnswer.schema,
    run: async (request, _body, context) => formReply(await startForm(request.path['processDefinitionKey'] ?? '', request, context)),
  },
  {
    id: 'getProcessDefinitionStatistics',
    method: 'POST',
    path: '/process-definitions/{processDefinitionKey}/statistics/element-instances',
    summary: 'Counts the element instances of all instances of a definition, for each element. A filter selects instances.',
    body: { type: 'object', properties: { filter: { type: 'object' } } },
    answer: object({ items: list(elementCounts) }).schema,
    run: async (request, body, context) => {
      const { filter } = searchOf<'processInstances'>(readJson(body));
      const { processDefinitionKey = '' } = request.path;
      const about = { processDefinitionKey, ...(Object.keys(filter ?? {}).length === 0 ? {} : { filter }) };
      const found = await ask(request, context, (readModel, options) => readModel.statistics('elements', about, options));
      return { body: writeJson({ items: found.items.map(countsOf) }) };
    },
  },
  search({
    id: 'searchResources',
    path: '/resources/search',
    summary: 'Searches deployed files that are neither processes nor decisions nor forms.',
    collection: 'resources',
  }),
  get({
    id: 'getResource',
    path: '/resources/{resourceKey}',
    summary: 'Returns a deployed file without its content.',
    collection: 'resources',
  }),
  getFile({
    id: 'getResourceContent',
    path: '/resources/{resourceKey}/content',
    summary: 'Returns the content of a deployed file as text.',
    contentType: 'text/plain',
  }),
  getFile({
    id: 'getResourceContentBinary',
    path: '/resources/{resourceKey}/content/binary',
    summary: 'Returns the content of a deployed file as it is.',
    contentType: 'application/octet-stream',
  }),
  {
    id: 'getFormByKey',
    method: 'GET',
    path: '/forms/{formKey}',
    summary: 'Returns a form with its schema.',
    answer: formAnswer.schema,
    run: async (request, _body, context) => formReply(await formOf(request.path['formKey'] ?? '', request, context)),
  },
];
