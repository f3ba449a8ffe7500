/**
 * Logs who has used an administrative operation. Backups, promotions and changes of replicas are no commands, so no record names their
 * caller.
 */
import type { Logger } from '../../../platform/logger.ts';
import type { Operation } from '../operations/operations.ts';
import type { Caller } from './caller.ts';

/** Writes a line of output for an allowed call that only administrators may make, unless it only reads. */
export function audit(log: Logger | undefined, operation: Operation, caller: Caller | undefined, facts: object = {}): void {
  if (operation.isAudited && caller !== undefined)
    log?.info({ ...facts, operation: operation.name, caller: caller.name }, 'administration');
}
