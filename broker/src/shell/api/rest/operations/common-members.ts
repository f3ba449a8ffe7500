/** Members that the bodies of many commands have. */
import { flag, integer, optional, text } from '../shape.ts';

/** Default: the default tenant. */
export const tenantId = optional(text);
/** A number that the records of the command carry, so that callers find them. */
export const operationReference = optional(integer);

/** The operation reference as the requests of the gateway have it. */
export function referenceOf(body: { readonly operationReference?: number | undefined }): { readonly operationReference?: bigint } {
  return body.operationReference === undefined ? {} : { operationReference: BigInt(body.operationReference) };
}

/** Members that only Millrace has. `false` turns off that check of a migration. */
export const migrationChecks = { checkJoins: optional(flag), checkCompensation: optional(flag) };
