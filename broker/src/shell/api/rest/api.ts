/** Finds the operation for a method and a path. */

import { invalidRequest, RequestError } from '../http/problem-document.ts';
import { OWN_API, openApiOperation } from './openapi.ts';
import type { Operation } from './operation.ts';
import { attemptOperations } from './operations/attempts.ts';
import { batchOperations, ownBatchOperations } from './operations/batch-operations.ts';
import { clusterOperations } from './operations/cluster.ts';
import { deploymentOperations } from './operations/deployments.ts';
import { elementCommands } from './operations/element-commands.ts';
import { enqueueOperations } from './operations/enqueued-jobs.ts';
import { erasureOperations } from './operations/erasure.ts';
import { evaluations } from './operations/evaluation.ts';
import { fleetOperations } from './operations/fleet.ts';
import { instanceDeletion } from './operations/instance-deletion.ts';
import { jobCommands } from './operations/job-commands.ts';
import { jobLimitOperations } from './operations/job-limits.ts';
import { messageCommands } from './operations/message-commands.ts';
import { pageSettings } from './operations/page-settings.ts';
import { ownPermissions } from './operations/permissions.ts';
import { processInstanceCommands } from './operations/process-instance-commands.ts';
import { listReferencedObjects } from './operations/referenced-objects.ts';
import { runOperations } from './operations/runs.ts';
import { scheduleOperations } from './operations/schedules.ts';
import { instanceSuspensions, ownSuspensions } from './operations/suspensions.ts';
import { workerOperations } from './operations/workers.ts';
import { ownQueries } from './queries/own-queries.ts';
import { queries } from './queries/queries.ts';
import { unsupportedOperations } from './unsupported-operations.ts';

/** All operations below /v2. */
export const operations: readonly Operation[] = [
  ...clusterOperations,
  ...deploymentOperations,
  ...processInstanceCommands,
  instanceDeletion,
  ...instanceSuspensions,
  ...batchOperations,
  ...jobCommands,
  ...messageCommands,
  ...elementCommands,
  ...evaluations,
  ...queries,
  openApiOperation(() => operations),
];

/** The operations by the beginning of their path. */
export const apis: Readonly<Record<string, readonly Operation[]>> = {
  '/v2': operations,
  '/millrace/v1': [
    ...ownQueries,
    ...enqueueOperations,
    ...runOperations,
    ...attemptOperations,
    ...ownSuspensions,
    ...jobLimitOperations,
    ...scheduleOperations,
    ...workerOperations,
    ...ownBatchOperations,
    ...erasureOperations,
    listReferencedObjects,
    ...fleetOperations,
    pageSettings,
    ownPermissions,
    openApiOperation(() => apis['/millrace/v1'] ?? [], OWN_API),
  ],
};

/** A path with its placeholders as a pattern. */
interface Route {
  readonly method: string;
  readonly pattern: RegExp;
  /** Undefined: Camunda's API has it, Millrace does not. */
  readonly operation: Operation | undefined;
}

/** Names of placeholders whose value is a key. */
const KEY_NAME = /Key$/;
const KEY = /^\d{1,19}$/;

/** Number of segments that choose the list of routes: `/v2/jobs`, `/millrace/v1`. */
const PREFIX_SEGMENTS = 2;

/** Routes by the beginning of their path. Those with fewer placeholders come first. */
const routes: ReadonlyMap<string, readonly Route[]> = (() => {
  const found = new Map<string, Route[]>();
  const all = [
    ...Object.entries(apis).flatMap(([base, listed]) =>
      listed.map((operation) => [operation.method, base + operation.path, operation] as const),
    ),
    ...unsupportedOperations.map((line) => line.split(' ')).map(([method = '', path = '']) => [method, `/v2${path}`, undefined] as const),
  ];
  const placeholders = (path: string): number => path.split('{').length;
  for (const [method, path, operation] of all.sort(([, left], [, right]) => placeholders(left) - placeholders(right))) {
    const pattern = new RegExp(`^${path.replace(/\{(\w+)\}/g, '(?<$1>[^/]+)')}$`);
    found.set(prefixOf(path), [...(found.get(prefixOf(path)) ?? []), { method, pattern, operation }]);
  }
  return found;
})();

function prefixOf(path: string): string {
  return path.split('/', PREFIX_SEGMENTS + 1).join('/');
}

/**
 * Returns the operation with the values of its placeholders. Throws a RequestError if there is
 * none: 404, 405 for another method, or 501 if Camunda's API has it and Millrace does not.
 */
export function findOperation(method: string, path: string): { readonly operation: Operation; readonly path: Record<string, string> } {
  const methods = new Set<string>();
  for (const route of routes.get(prefixOf(path)) ?? []) {
    const match = route.pattern.exec(path);
    if (match === null) continue;
    methods.add(route.method);
    if (route.method !== method) continue;
    if (route.operation === undefined) throw new RequestError(501, 'NOT_IMPLEMENTED', `${method} ${path} is not supported by Millrace`);
    return { operation: route.operation, path: placeholderValues(match.groups ?? {}) };
  }
  if (methods.size === 0) throw new RequestError(404, 'NOT_FOUND', `there is no ${path}; /v2/openapi.json lists all operations`);
  throw new RequestError(405, 'METHOD_NOT_ALLOWED', `${method} is not possible for ${path}: use ${[...methods].join(' or ')}`);
}

function placeholderValues(groups: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(groups).map(([name, encoded]) => {
      const value = decoded(encoded);
      if (KEY_NAME.test(name) && !KEY.test(value) && name !== 'decisionEvaluationInstanceKey')
        throw invalidRequest(`'${value}' in the path is not a key: use digits`);
      return [name, value];
    }),
  );
}

function decoded(encoded: string): string {
  try {
    return decodeURIComponent(encoded);
  } catch {
    throw invalidRequest(`'${encoded}' in the path is not percent-encoded correctly`);
  }
}
