/** The settings of Camunda's REST connector beyond the plain request. Each is served, or refused by name before the call. */
import type { Job } from '@millrace/worker';
import { invalid } from './call-error.ts';
import { standardName } from './charsets.ts';
import type { TextFormat } from './response-body.ts';
import { isObject, isTrue, type Members, mapLeaves, namesSet, textOf } from './values.ts';

const NO_DOCUMENTS = 'Millrace has no document store';
/** Members that make a context a document, or a call of a function on one. */
const DOCUMENT_MARKS: ReadonlySet<unknown> = new Set(['camunda.document.type', 'camunda.function.type']);

/** Whether the task was made with an element template, and so expects Camunda's defaults. Older templates leave no such mark. */
export function isFromTemplate({ headers }: Job): boolean {
  return headers['elementTemplateId'] !== undefined;
}

/** Throws CallError for a setting that the request would go out without. */
export function refuseUnsupported({ storeResponse, clientTls }: Members): void {
  if (isTrue(storeResponse)) throw invalid("'storeResponse' to be off", `it is on: ${NO_DOCUMENTS}`);
  const tls = isObject(clientTls) ? namesSet(clientTls).map((name) => `clientTls.${name}`) : namesSet({ clientTls });
  if (tls.length > 0)
    throw invalid(
      "no 'clientTls'",
      `the task sets ${tls.join(', ')}: client certificates are not supported. To trust an authority, set NODE_EXTRA_CA_CERTS for the worker`,
    );
}

/** Throws CallError if a document's description would be sent in place of its content. */
export function refuseDocuments(body: unknown): void {
  mapLeaves(body, (leaf) => {
    if (DOCUMENT_MARKS.has(leaf)) throw invalid("'body' without documents", `it has '${textOf(leaf)}': ${NO_DOCUMENTS}`);
    return leaf;
  });
}

/** Reads `documentReturnFormat`. Throws CallError. */
export function textFormatOf({ documentReturnFormat: given }: Members): TextFormat {
  const format = isObject(given) ? given : { choice: given };
  const choice = textOf(format['choice'] ?? '') || 'JSON';
  if (choice !== 'JSON' && choice !== 'TEXT')
    throw invalid(
      "'documentReturnFormat.choice' to be JSON or TEXT",
      `it is '${choice}'${choice === 'DOCUMENT' ? `: ${NO_DOCUMENTS}` : ''}`,
    );
  const charset = textOf(format['encoding'] ?? '') || undefined;
  if (charset !== undefined && standardName(charset) === undefined)
    throw invalid("'documentReturnFormat.encoding' to be a character set such as UTF-8", `it is '${charset}'`);
  return { isForced: choice === 'TEXT', charset };
}

/** The authentication of the task. A reusable credential replaces it. Throws CallError. */
export function authenticationOf({ authentication, authenticationConfiguration: credential }: Members): unknown {
  const expected = "'authenticationConfiguration' to be a context with 'authentication'";
  // Camunda's template maps it from a cluster variable. Millrace has none, so the mapping gives null.
  if (credential === null && (authentication ?? null) === null)
    throw invalid(expected, "it is null: Millrace stores no credentials, so set 'authentication' in the task");
  if ((credential ?? '') === '') return authentication;
  if (!isObject(credential) || !isObject(credential['authentication'])) throw invalid(expected, 'it is none');
  const others = namesSet(credential).filter((name) => name !== 'authentication');
  if (others.length > 0) throw invalid(`${expected} only`, `it also has ${others.join(', ')}: set that in the task`);
  return credential['authentication'];
}

/**
 * The variable `body`, if the method takes one. Camunda sends no body with DELETE, so its templates map none there, and an unrelated
 * process variable `body` shows through. A task that sets `authentication` may be from such a template. Throws CallError if it is unclear
 * whether the body is meant.
 */
export function bodyOf(job: Job, method: string): unknown {
  const { body, sendBodyWithDelete = null, authentication, authenticationConfiguration } = job.variables;
  if (method === 'GET' || method === 'HEAD' || (body ?? null) === null) return undefined;
  if (method !== 'DELETE') return body;
  if (sendBodyWithDelete !== null) return isTrue(sendBodyWithDelete) ? body : undefined;
  // The broker sets this header if the task has an input mapping for `body`.
  if (job.headers['millrace:mapsBody'] !== undefined) return body;
  if (isFromTemplate(job)) return undefined;
  if (authentication === undefined && authenticationConfiguration === undefined) return body;
  throw invalid(
    "'sendBodyWithDelete' to say whether DELETE sends the variable 'body'",
    'it is not set: map true or false to it. Camunda sends no body with DELETE',
  );
}

/** Says where a default of Camunda's templates has decided a call in a way that the task may not expect. */
export function templateWarnings(job: Job, method: string, status: number): readonly string[] {
  if (!isFromTemplate(job)) return [];
  const { body = null, sendBodyWithDelete = null, followRedirects = null } = job.variables;
  const warnings: string[] = [];
  if (method === 'DELETE' && body !== null && sendBodyWithDelete === null && bodyOf(job, method) === undefined)
    warnings.push("DELETE was sent without the variable 'body', as in Camunda: map true or false to 'sendBodyWithDelete'");
  if (followRedirects === null && [301, 302, 303, 307, 308].includes(status))
    warnings.push("a redirect was not followed, as in Camunda: map true or false to 'followRedirects'");
  return warnings;
}
