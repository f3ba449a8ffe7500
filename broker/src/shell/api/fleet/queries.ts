/**
 * The gRPC services that a cluster serves to the proxies in front of it. Queries answers searches of the history, and announces changes.
 * Repairs serves batch operations, deletion, erasure and reading records. Sessions coordinates the refresh of sign-in sessions.
 */
import { once } from 'node:events';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import {
  QueriesService,
  RepairsService,
  SessionsService,
  type WatchChangesResponse,
} from '../../../gen/proto/millrace/fleet/v1/queries.ts';
import { toJson } from '../../downstream/read-model/remote-queries.ts';
import { deleteProcessInstance } from '../../gateway/service/commands/delete-history.ts';
import type { GatewayContext } from '../../gateway/service/context/gateway-context.ts';
import { NO_HISTORY } from '../../gateway/service/dispatch/queries.ts';
import { erasureDenial } from '../../gateway/service/erasure/erasure-denial.ts';
import { operations } from '../../gateway/service/operations/operations.ts';
import { answerProxy } from '../../gateway/service/proxied/queries.ts';
import { recordsForProxy, writeBatchStep } from '../../gateway/service/proxied/repairs.ts';
import { partialViewDenial } from '../../gateway/service/queries/referenced-objects.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import { SilentLeader } from '../../partition/replica/silent-leader.ts';
import { grpcError } from '../grpc/grpc-error.ts';
import { callerOf } from '../grpc/guarded-services.ts';
import { unaryHandler } from '../grpc/handlers.ts';
import type { ResponseStream, ServiceHost } from '../wire/calls.ts';

/** Most bytes of one response. A page of results can exceed gRPC's limit for a message, so it is sent in pieces. */
const PIECE_BYTES = 512 * 1024;
/** Shortest and longest time between two notices of changes, ms. */
const NOTICE_INTERVAL_MS = 250;
const HEARTBEAT_MS = 5_000;

export function addFleetQueries(server: ServiceHost, context: GatewayContext): void {
  server.addService(QueriesService, {
    ask: (call) =>
      void sendJson(call, async (signal) => {
        const found = await answerProxy(call.request, context, callerOf(call), signal);
        if (isProblem(found)) return { refusal: found };
        // The list of clusters is read after the answer, so it includes every cluster that an instance in the answer has moved to.
        const clusterIds = (await context.link?.list())?.clusters.map(({ id }) => id);
        return { ...found, answers: found.answers.map(toJson), clusterIds };
      }),
    watchChanges: (call) => sendChanges(call, context),
  });
  server.addService(RepairsService, {
    getProcessedPosition: unaryHandler(async ({ key }) => {
      const position = await context.repairs.processedPosition(key).catch(refusalOfError);
      return isProblem<Refusal>(position) ? position : { position };
    }),
    writeBatchOperation: unaryHandler(async (request, requester) => {
      const record = await writeBatchStep(request, context, requester);
      return isProblem<Refusal>(record) ? record : { key: record.batchOperationKey, position: record.written };
    }),
    deleteHistory: unaryHandler(async ({ actor, ...request }, { caller }) => {
      const written =
        caller?.grant(operations.deleteProcessInstance).refusal ??
        (await deleteProcessInstance(request, context, { caller, actor: actor === '' ? undefined : actor }).catch(refusalOfError));
      return isProblem<Refusal>(written)
        ? written
        : { position: { partitionId: written.partitionNumber, position: BigInt(written.position) } };
    }),
    eraseHistory: unaryHandler(async ({ actor, ...step }, { caller }) => {
      const requester = { caller, actor: actor === '' ? undefined : actor };
      const positions = erasureDenial(requester) ?? (await context.repairs.eraseHistory(step, requester));
      return isProblem<Refusal>(positions) ? positions : { positions: [...positions] };
    }),
    inspectErasure: unaryHandler(
      async ({ awaited, searchedTenant }, requester) =>
        erasureDenial(requester, searchedTenant) ?? (await context.repairs.inspectErasure(awaited, requester)),
    ),
    findReferencedObjects: unaryHandler(
      async (search, requester) => partialViewDenial(requester) ?? (await context.repairs.referencedObjects(search, requester)),
    ),
    readInstanceRecords: (call) =>
      void sendJson(call, (signal) => recordsForProxy(call.request.processInstanceKey, context, { caller: callerOf(call) }, signal)),
  });
  server.addService(SessionsService, {
    postRefresh: unaryHandler(
      async (note) => (await context.postRefresh?.(note)) ?? refuse(status.UNAVAILABLE, 'partition 1 has no leader'),
    ),
  });
}

function refusalOfError(error: unknown): Refusal {
  return error instanceof SilentLeader ? refuse(status.UNAVAILABLE, error.message) : refuse(status.INTERNAL, String(error));
}

/** Sends an answer in pieces. A refusal becomes the status of the call. */
async function sendJson(call: ResponseStream<{ piece: Buffer }>, answer: (gone: AbortSignal) => Promise<object | Refusal>): Promise<void> {
  const gone = new AbortController();
  call.on('cancelled', () => gone.abort());
  const found = await answer(gone.signal).catch(refusalOfError);
  if (isProblem<Refusal>(found)) return void call.emit('error', grpcError(found));
  const bytes = Buffer.from(JSON.stringify(found));
  for (let from = 0; from < bytes.length && !call.cancelled; from += PIECE_BYTES)
    if (!call.write({ piece: bytes.subarray(from, from + PIECE_BYTES) }))
      await once(call, 'drain', { signal: gone.signal }).catch(() => undefined);
  call.end();
}

function sendChanges(call: ResponseStream<WatchChangesResponse>, { readModel: find, timers, shuttingDown }: GatewayContext): void {
  const readModel = find?.();
  if (readModel === undefined) return void call.emit('error', grpcError(NO_HISTORY));
  let hasChanged = true;
  let isFull = false;
  let cancel = (): void => undefined;
  const send = (): void => {
    const { behindMs, completeSince } = readModel.freshness();
    // While the proxy does not read, nothing is written. `hasChanged` stays set for a later notice.
    if (!isFull) {
      isFull = !call.write({ behindMs, completeSince: completeSince ?? '', hasChanged });
      hasChanged = false;
    }
    cancel = timers.schedule(HEARTBEAT_MS, send);
  };
  const stopListening = readModel.onChange(() => {
    if (hasChanged) return;
    hasChanged = true;
    cancel();
    cancel = timers.schedule(NOTICE_INTERVAL_MS, send);
  });
  const end = (): void => call.end();
  shuttingDown.addEventListener('abort', end, { once: true });
  call.on('drain', () => {
    isFull = false;
  });
  call.on('cancelled', () => {
    shuttingDown.removeEventListener('abort', end);
    stopListening();
    cancel();
  });
  send();
}
