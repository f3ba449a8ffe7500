/** Decides which requests for new instances a proxy may send to a foreign cluster, one that speaks only Zeebe's protocol. */
import type { CreateProcessInstanceRequest } from '@millrace/proto/gateway';
import type { Caller } from '../../service/authorization/caller.ts';
import type { Operation } from '../../service/operations/operations.ts';

/** The forms of a request for an instance. */
interface Creation extends Partial<CreateProcessInstanceRequest> {
  readonly request?: CreateProcessInstanceRequest | undefined;
  readonly instance?: CreateProcessInstanceRequest | undefined;
  readonly requestId?: string;
}

/** Returns what a command creates; undefined for other commands. */
export function creationOf({ name }: Operation, request: unknown): CreateProcessInstanceRequest | undefined {
  if (!name.startsWith('createProcessInstance')) return undefined;
  const creation = request as Creation;
  return creation.bpmnProcessId === undefined ? (creation.instance ?? creation.request) : (creation as CreateProcessInstanceRequest);
}

/**
 * Whether a command creates the latest version of a process by its id, and nothing else. A foreign cluster has version numbers and
 * definition keys of its own, and a Zeebe that is too old for a field silently ignores it.
 */
export function isPlainCreate(operation: Operation, request: unknown, caller: Caller | undefined): boolean {
  const creation = creationOf(operation, request);
  if (creation === undefined || (request as Creation).requestId || caller?.grant(operation).limits !== undefined) return false;
  const { bpmnProcessId, version, businessId, tags, runtimeInstructions } = creation;
  return bpmnProcessId !== '' && version <= 0 && !businessId && tags.length + runtimeInstructions.length === 0;
}
