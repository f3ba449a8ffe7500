/** Checks and converts request fields that many calls have. */

import { counterOfKey, NO_KEY, partitionOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { type Status, status } from '../../../../core/protocol/status.ts';
import { type Refusal, refuse } from './refusal.ts';
import { checkDocument } from './variables-json.ts';

/** The tenant of requests that name none. Without `--multi-tenancy`, there is no other one. */
export const DEFAULT_TENANT = '<default>';
/** The ids that Zeebe allows. */
const TENANT_ID = /^[\w.-]{1,31}$/;
/**
 * Longest duration, ms: 100 years. A longer one is reduced to it, so that adding it to a time gives
 * a safe integer.
 */
export const DURATION_MS_MAX = 100 * 365 * 24 * 60 * 60 * 1000;

/**
 * Checks the text of a `variables` field. Returns it in the form in which it is stored, or a
 * refusal.
 */
export function checkedVariables(text: string): string | Refusal {
  if (text === '' || text === '{}') return '{}';
  const checked = checkDocument(text);
  return isProblem(checked) ? refuse(status.INVALID_ARGUMENT, `Property 'variables' is invalid: ${checked.problem}`) : checked;
}

/** Whether a text can be the id of a tenant. */
export function isTenantId(text: string): boolean {
  return text === DEFAULT_TENANT || TENANT_ID.test(text);
}

/** Returns the tenant that a request names, or a refusal. An empty id stands for the default tenant. */
export function checkedTenant(command: string, tenantId: string, { isMultiTenant }: { readonly isMultiTenant: boolean }): string | Refusal {
  if (tenantId === '' || tenantId === DEFAULT_TENANT) return DEFAULT_TENANT;
  if (!isMultiTenant) return refusedTenant(command, tenantId, 'multi-tenancy is disabled');
  if (isTenantId(tenantId)) return tenantId;
  return refusedTenant(command, tenantId, 'an identifier has 1 to 31 letters, digits, dots, hyphens and underscores');
}

/** The refusal for a tenant that the rules of `--access` do not name for the caller. */
export function notAllowedTenant(command: string, tenantId: string): Refusal {
  return refusedTenant(command, tenantId, 'tenant is not authorized to perform this request', status.PERMISSION_DENIED);
}

/** The message is the same as Zeebe's. */
function refusedTenant(command: string, tenantId: string, reason: string, code: Status = status.INVALID_ARGUMENT): Refusal {
  return refuse(code, `Expected to handle gRPC request ${command} with tenant identifier '${tenantId}', but ${reason}`);
}

/**
 * Converts a duration from the wire to ms. The result is at most {@link DURATION_MS_MAX}, positive
 * or negative.
 */
export function durationMs(value: bigint): number {
  const number = Number(value);
  return Math.max(-DURATION_MS_MAX, Math.min(DURATION_MS_MAX, number));
}

/**
 * Converts the operation reference of a request to the optional field of the command. Refuses
 * numbers above 2^53 - 1.
 */
export function operationReferenceOf(reference: bigint | undefined): { readonly operationReference?: number } | Refusal {
  if (reference === undefined) return {};
  if (reference <= BigInt(Number.MAX_SAFE_INTEGER)) return { operationReference: Number(reference) };
  return refuse(status.INVALID_ARGUMENT, `operation reference ${reference} is too large (limit ${Number.MAX_SAFE_INTEGER})`);
}

/**
 * Returns the counter of a key that belongs to the given partition. Zero and negative keys mean
 * "none". Returns undefined for a key of another partition: its counter could be the counter of
 * something else here.
 */
export function counterInPartition(partitionNumber: number, key: bigint): number | undefined {
  if (key <= 0n) return NO_KEY;
  return partitionOfKey(key) === partitionNumber ? counterOfKey(key) : undefined;
}
