/**
 * Moves process instances to another cluster: starts the batch operation, shows its progress, and lists the instances that were refused.
 */
import { userInfo } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';
import type { BatchOperation, BatchRequest, Client, Key } from '@millrace/client';
import { errorPattern } from '../../core/protocol/error-pattern.ts';
import { saysEndedBeforeMove, saysWaitsForSignal } from '../../core/protocol/legacy-texts.ts';
import { BATCH_ITEMS_MAX } from '../../core/protocol/values/batch-operation.ts';
import type { CommandCall } from '../client-command.ts';
import { print } from '../output.ts';
import { count } from '../queries/text.ts';
import { unlessPassing } from './passing-errors.ts';

/** Time between two polls of the operation, and least time between two lines of progress, ms. */
const POLL_MS = 250;
const PROGRESS_MS = 2_000;
/** Times without progress after which the command reports a stall, and after which it stops watching, ms. */
const STALLED_MS = 10_000;
const STALLED_MS_MAX = 600_000;
/** Refused instances that are printed for each kind of reason. */
const NAMED_MAX = 20;
const PAGE_SIZE = 5_000;

export const ALLOW_SIGNALS = [
  '--allow-signals',
  'also move instances that wait for a signal; they can miss one that is broadcast meanwhile, or get it twice',
] as const;

export interface RefusedInstance {
  readonly processInstanceKey: string;
  readonly reason: string;
}

export interface MoveOutcome {
  /** Null if there was nothing to start. */
  readonly batchOperationKey: Key | null;
  /** ACTIVE or SUSPENDED: the command has stopped watching. */
  readonly state: BatchOperation['state'];
  /** In a dry run: those that can move. */
  readonly moved: number;
  /** Instances that ended by themselves before they could be moved. */
  readonly ended: number;
  /** Instances that the operation has not reached yet. */
  readonly pending: number;
  readonly refused: readonly RefusedInstance[];
}

/** Returns the request for the oldest running root instances that match. */
export function moveRequest(
  plan: NonNullable<BatchRequest['plan']>,
  filter: BatchRequest['instances'] = {},
  limit = BATCH_ITEMS_MAX,
): BatchRequest {
  const instances = { parentProcessInstanceKey: { $exists: false }, ...filter };
  return { type: 'MOVE_PROCESS_INSTANCE', instances, plan, limit: Math.min(limit, BATCH_ITEMS_MAX), actor: userInfo().username };
}

/** Starts a move, and watches it. */
export async function runMove(call: CommandCall, request: BatchRequest, deadlineMs?: number): Promise<MoveOutcome> {
  const { batchOperationKey, total } = await call.client.batchOperations.start(request);
  if (!call.json && total > 0 && request.plan?.isDryRun !== true)
    print(`Moving ${count(total, 'instance')}. It goes on without this command; to stop it: millrace move --stop ${batchOperationKey}`);
  return await watchOperation(call, { batchOperationKey, total }, deadlineMs);
}

/** Resolves when an operation on instances has ended, has stalled for long, or `deadlineMs` (since 1970) has come. */
export async function watchOperation(
  { client, json }: CommandCall,
  { batchOperationKey, total }: { readonly batchOperationKey: Key; readonly total: number },
  deadlineMs = Number.POSITIVE_INFINITY,
): Promise<MoveOutcome> {
  const say = json ? (): void => undefined : print;
  let outcome: MoveOutcome = { batchOperationKey, state: 'ACTIVE', moved: 0, ended: 0, pending: total, refused: [] };
  let [advancedAtMs, shownAtMs, shown] = [Date.now(), Date.now(), ''];
  while (Date.now() < Math.min(deadlineMs, advancedAtMs + STALLED_MS_MAX)) {
    await wait(POLL_MS);
    const seen = await outcomeOf(client, batchOperationKey).catch(unlessPassing);
    if (seen?.state === 'COMPLETED' || seen?.state === 'CANCELED') return seen;
    if (seen !== null && seen.pending < outcome.pending) advancedAtMs = Date.now();
    outcome = seen ?? outcome;
    const line = progressLine(outcome, total, Date.now() - advancedAtMs >= STALLED_MS);
    if (line === shown || Date.now() - shownAtMs < PROGRESS_MS) continue;
    say(line);
    [shownAtMs, shown] = [Date.now(), line];
  }
  return outcome;
}

function progressLine({ state, pending }: MoveOutcome, total: number, isStalled: boolean): string {
  const done = `${(total - pending).toLocaleString('en-US')} of ${total.toLocaleString('en-US')}`;
  if (state === 'SUSPENDED') return `${done}; somebody has paused it`;
  return isStalled && pending > 0
    ? `${done}; it waits for busy instances, such as those whose limited job is running, or for a cluster that 'millrace clusters' shows as down`
    : done;
}

/** Reads the counts of an operation. The refused instances are read only when the operation has ended. */
async function outcomeOf(client: Client, batchOperationKey: Key): Promise<MoveOutcome> {
  const operation = await client.batchOperations.get(batchOperationKey);
  const { state, endDate, operationsTotalCount: total, operationsCompletedCount: moved, operationsFailedCount: failedCount } = operation;
  const failed: RefusedInstance[] = [];
  if (endDate !== null && failedCount > 0)
    for await (const item of client.batchOperations.items({ filter: { batchOperationKey, state: 'FAILED' }, pageSize: PAGE_SIZE }))
      failed.push({ processInstanceKey: item.processInstanceKey, reason: item.errorMessage ?? '' });
  const refused = failed.filter(({ reason }) => !saysEndedBeforeMove(reason));
  return { batchOperationKey, state, moved, ended: failed.length - refused.length, pending: total - moved - failedCount, refused };
}

export function isComplete({ state, refused }: MoveOutcome): boolean {
  return state === 'COMPLETED' && refused.length === 0;
}

export function printOutcome({ batchOperationKey, state, moved, ended, pending, refused }: MoveOutcome, isDryRun = false): void {
  const others = Object.entries({
    'ended meanwhile': ended,
    refused: refused.length,
    [state === 'CANCELED' ? 'skipped' : 'pending']: pending,
  });
  const figures = others.flatMap(([word, number]) => (number === 0 ? [] : `${number.toLocaleString('en-US')} ${word}`));
  print([`${count(moved, 'instance')} ${isDryRun ? 'can move' : 'moved'}`, ...figures].join(', '));
  const named = new Map<string, number>();
  let unnamed = 0;
  for (const { processInstanceKey, reason } of refused) {
    const kind = errorPattern(reason);
    const number = (named.get(kind) ?? 0) + 1;
    named.set(kind, number);
    if (number <= NAMED_MAX && named.size <= NAMED_MAX) print(`${processInstanceKey}  ${reason}`);
    else unnamed++;
  }
  if (unnamed > 0) print(`${unnamed.toLocaleString('en-US')} more: 'millrace move --dry-run --json' lists all`);
  if (refused.some(({ reason }) => saysWaitsForSignal(reason))) print('To allow signals, add --allow-signals.');
  if (state === 'CANCELED') print('The move was stopped.');
  else if (state !== 'COMPLETED')
    print(`The move has not ended, and goes on when it can. To stop it: millrace move --stop ${batchOperationKey}`);
}
