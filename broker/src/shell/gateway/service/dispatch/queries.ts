/**
 * Helpers for querying the history (the read model): refusals for failed queries, the caller's scope, and the log positions to wait for.
 */
import { wireKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { PositionToken, QueryOptions, QueryProblem } from '../../../downstream/read-model/queries.ts';
import { SilentLeader } from '../../../partition/replica/silent-leader.ts';
import type { Caller } from '../authorization/caller.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { type Operation, operations } from '../operations/operations.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/** Longest wait until the history has what the partition of an instance has processed, ms. */
const WAIT_MS = 10_000;
/** Longest wait until a history that lags has all that the partitions have processed, ms. */
export const CATCH_UP_MS_MAX = 60_000;

export const NO_HISTORY = refuse(
  status.UNIMPLEMENTED,
  'this broker keeps no history, which queries need: use one with --read-model sqlite, or in a test createTestBroker({ history: true })',
);

/** Returns the refusal for a query that the read model has not answered. */
export function refusalOfQuery({ kind, isLasting, problem }: QueryProblem): Refusal {
  if (kind === 'invalid') return refuse(status.INVALID_ARGUMENT, problem);
  if (kind === 'denied') return refuse(status.PERMISSION_DENIED, problem);
  if (kind === 'timeout') return refuse(status.DEADLINE_EXCEEDED, problem);
  return refuse(isLasting === true ? status.FAILED_PRECONDITION : status.RESOURCE_EXHAUSTED, problem);
}

/** Returns the options that limit a query to what a caller may use an operation on. */
export function scopeOf(operation: Operation, caller: Caller | undefined): Pick<QueryOptions, 'visible' | 'asker'> {
  return { visible: caller?.grant(operation).limits, asker: { caller, operation: operation.name } };
}

/**
 * Returns an instance as it is now. NOT_FOUND if there is none that the caller may use the operation on;
 * PERMISSION_DENIED if they may read it.
 */
export async function changeableInstance(
  key: bigint,
  operation: Operation,
  context: ServiceContext,
  { caller }: Requester,
): Promise<Item<'processInstances'> | Refusal> {
  const readModel = context.readModel?.();
  if (readModel === undefined) return NO_HISTORY;
  const processed = await context.repairs.processedPosition(key);
  if (isProblem<Refusal>(processed)) return processed;
  const find = async (asking: Operation): Promise<Item<'processInstances'> | Refusal | undefined> => {
    const found = await readModel.get('processInstances', String(key), {
      after: [processed],
      timeoutMs: WAIT_MS,
      partitions: [processed.partitionId],
      ...scopeOf(asking, caller),
    });
    return isProblem<QueryProblem>(found) ? refusalOfQuery(found) : found.item;
  };
  const changeable = await find(operation);
  if (changeable !== undefined) return changeable;
  const readable = await find(operations.getProcessInstance);
  if (readable === undefined) return refuse(status.NOT_FOUND, `there is no process instance with key ${key}`);
  return isProblem<Refusal>(readable)
    ? readable
    : refuse(status.PERMISSION_DENIED, `the rules of --access do not allow this for process instance ${key}`);
}

/** Returns what a query must wait for to see all confirmed writes of the partition of a key. */
export function positionOf(key: bigint, { repairs }: ServiceContext): Promise<PositionToken | Refusal> {
  return repairs.processedPosition(key).catch((error: unknown) => {
    if (error instanceof SilentLeader) return refuse(status.UNAVAILABLE, error.message);
    throw error;
  });
}

/** The same for all partitions. */
export async function allPositions(context: ServiceContext): Promise<readonly PositionToken[] | Refusal> {
  const { repairs } = context;
  const ask = (number: number): Promise<PositionToken | Refusal> => positionOf(wireKey(number, 0), context);
  const asked = new Map(repairs.partitionNumbers().map((number) => [number, ask(number)]));
  const [refusal] = await Promise.all([repairs.refreshPartitions?.(), ...asked.values()]);
  if (isProblem<Refusal>(refusal)) return refusal;
  const positions = await Promise.all(repairs.partitionNumbers().map((number) => asked.get(number) ?? ask(number)));
  return positions.find((one) => isProblem<Refusal>(one)) ?? (positions as readonly PositionToken[]);
}
