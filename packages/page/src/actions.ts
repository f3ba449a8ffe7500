/**
 * The commands that the web page sends to the broker's REST API. If the broker refuses one, its promise rejects with the broker's reason.
 */
import { command, type Item } from './api.ts';

/** The retries that a failed job gets when its incident is resolved from the page. */
export const NEW_TRIES = 3;

type Incident = Pick<Item<'incidents'>, 'incidentKey' | 'jobKey' | 'errorType'>;

/** Resolves an incident, so that its element is tried again. A job without retries needs new ones first. */
export async function retry({ incidentKey, jobKey, errorType }: Incident): Promise<void> {
  if (jobKey !== null && errorType === 'JOB_NO_RETRIES') await command('PATCH', `/jobs/${jobKey}`, { changeset: { retries: NEW_TRIES } });
  await command('POST', `/incidents/${incidentKey}/resolution`, {});
}

export async function cancel(processInstanceKey: string): Promise<void> {
  await command('POST', `/process-instances/${processInstanceKey}/cancellation`, {});
}

/** Sets one variable. `json` stays as it is written, so that long numbers keep all digits. */
export async function setVariable(scopeKey: string, name: string, json: string): Promise<void> {
  JSON.parse(json);
  await command('PUT', `/element-instances/${scopeKey}/variables`, `{"local":true,"variables":{${JSON.stringify(name)}:${json}}}`);
}

/** Starts an instance of one version. Resolves with its key. */
export async function start(
  { processDefinitionKey, tenantId }: Pick<Item<'processDefinitions'>, 'processDefinitionKey' | 'tenantId'>,
  json: string,
  businessId: string,
): Promise<string> {
  JSON.parse(json);
  const id = businessId === '' ? '' : `,"businessId":${JSON.stringify(businessId)}`;
  const created = await command(
    'POST',
    '/process-instances',
    `{"processDefinitionKey":"${processDefinitionKey}","tenantId":"${tenantId}","variables":${json}${id}}`,
  );
  return String(created['processInstanceKey']);
}

/** Publishes a message that waits an hour for an instance if none waits for it. */
export async function publish(
  { name, correlationKey, tenantId }: { readonly name: string; readonly correlationKey: string; readonly tenantId: string },
  json: string,
): Promise<void> {
  JSON.parse(json);
  const about = `"name":${JSON.stringify(name)},"correlationKey":${JSON.stringify(correlationKey)},"tenantId":"${tenantId}"`;
  await command('POST', '/messages/publication', `{${about},"timeToLive":${MESSAGE_LIFE_MS},"variables":${json}}`);
}

/** How long a message from the page waits for an instance, ms. */
const MESSAGE_LIFE_MS = 3_600_000;

/** Deploys processes, decisions and forms: all or none. */
export async function deploy(files: readonly File[], tenantId: string): Promise<void> {
  const form = new FormData();
  for (const file of files) form.append('resources', file, file.name);
  form.append('tenantId', tenantId);
  form.append('strict', 'true');
  await command('POST', '/deployments', form);
}

/** How the elements of one process definition become those of another. */
export interface Migration {
  readonly targetProcessDefinitionKey: string;
  readonly mappingInstructions: readonly { readonly sourceElementId: string; readonly targetElementId: string }[];
}

/** Migrates an instance to another process definition. */
export async function migrate(processInstanceKey: string, migration: Migration): Promise<void> {
  await command('POST', `/process-instances/${processInstanceKey}/migration`, migration);
}

/** Ends an element instance, and begins another element in its place. */
export async function move(processInstanceKey: string, elementInstanceKey: string, targetElementId: string): Promise<void> {
  await command('POST', `/process-instances/${processInstanceKey}/modification`, {
    moveInstructions: [
      {
        sourceElementInstruction: { sourceElementInstanceKey: elementInstanceKey },
        targetElementId,
        ancestorScopeInstruction: { ancestorScopeType: 'INFERRED' },
      },
    ],
  });
}

/** Assigns a user task to a person. An empty name unassigns it. */
export async function assignUserTask(userTaskKey: string, assignee: string): Promise<void> {
  if (assignee === '') await command('DELETE', `/user-tasks/${userTaskKey}/assignee`, {});
  else await command('POST', `/user-tasks/${userTaskKey}/assignment`, { assignee });
}

/** Takes a user task, unless another person has it. */
export async function claimUserTask(userTaskKey: string, assignee: string): Promise<void> {
  await command('POST', `/user-tasks/${userTaskKey}/assignment`, { assignee, allowOverride: false });
}

export async function completeUserTask(userTaskKey: string, json: string): Promise<void> {
  JSON.parse(json);
  await command('POST', `/user-tasks/${userTaskKey}/completion`, `{"variables":${json}}`);
}
