/**
 * Copies deployments, messages and signals to *foreign* clusters, which speak only Zeebe's protocol. Our own clusters exchange these among
 * themselves, but for foreign ones the proxy must do it. It also routes the calls that name a definition of a foreign cluster. A proxy
 * stores nothing, so a copy that cannot be made now fails its call.
 */

import type { BroadcastSignalRequest, PublishMessageRequest } from '@millrace/proto/gateway';
import type * as v1 from '@millrace/proto/v1/commands';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { StartEvent } from '../../../../gen/proto/millrace/fleet/v1/link.ts';
import { sleep } from '../../../platform/timers.ts';
import { lastResort } from '../../fleet/remedies.ts';
import { publishMessage } from '../../service/commands/publish-message.ts';
import type { CommandRpc } from '../../service/context/command-rpc.ts';
import type { ServiceContext } from '../../service/context/gateway-context.ts';
import type { CommandCaller, Submit, WrittenCommand } from '../../service/context/submit.ts';
import { type Refusal, refuse } from '../../service/requests/refusal.ts';
import { DEFAULT_TENANT } from '../../service/requests/request-fields.ts';
import type { Clusters, ProxiedCluster } from '../clusters.ts';
import { clusterOfKey } from './foreign-keys.ts';
import { creationOf } from './plain-create.ts';
import { START_EVENTS_AGE_MS, StartEvents } from './start-events.ts';

/** How often a call checks a silent cluster, or retries a copy that did not arrive, and the pause between tries in ms. */
const COPY_TRIES_MAX = 50;
const COPY_PAUSE_MS = 100;
/**
 * A message id deduplicates only while its message lives. So a message with a shorter time to live is not copied again after a lost answer,
 * ms.
 */
const REPEATABLE_TTL_MS = 60_000n;

type Parts = Pick<ServiceContext, 'timers' | 'clock' | 'metrics'> & { readonly clusters: Clusters };
type Result<Response> = readonly [result: Response | Refusal, written?: WrittenCommand | undefined];

/** What foreign clusters get of a command. */
interface Copy {
  readonly rpc: CommandRpc<unknown, unknown>;
  readonly request: unknown;
  /** Undefined for a deployment. */
  readonly event?: StartEvent;
  /** Whether a second copy has no effect. */
  readonly isRepeatable: boolean;
}

/** Returns a `submit` that also serves foreign clusters. Without one in the list, it is `inner`. */
export function withForeignClusters(inner: Submit, parts: Parts): Submit {
  const startEvents = new StartEvents(parts.clusters, parts.clock);
  return <Request, Response>(rpc: CommandRpc<Request, Response>, request: Request, caller: CommandCaller<Response>, index?: number) => {
    const { all } = parts.clusters;
    if (rpc.keyOf !== undefined || !all.some(({ entry }) => entry.isForeign)) return inner(rpc, request, caller, index);
    const foreign = all.filter(({ entry }) => entry.isForeign);
    const ownerId = clusterOfKey(definitionKeyOf(rpc, request) ?? 0n);
    // The fleet's own definition keys keep the id of the cluster that first took deployments. A foreign cluster may have that id by now.
    const owner = ownerId === parts.clusters.list?.keyClusterId ? undefined : foreign.find(({ id }) => id === ownerId);
    const copy = copyOf(rpc, request);
    if (owner === undefined && copy === undefined) return inner(rpc, request, caller, index);
    let isCounted = index !== undefined;
    const send = (): Promise<Result<Response>> =>
      new Promise((resolve) => {
        isCounted = true;
        const answer = (result: Response | Refusal, written: WrittenCommand | undefined): void => resolve([result, written]);
        inner(rpc, request, { caller: caller.caller, actor: caller.actor, waits: (timeoutMs) => caller.waits?.(timeoutMs), answer }, index);
      });
    const ended =
      owner === undefined ? sendWithCopies(copy as Copy, foreign, send, startEvents, parts) : sendToOwner(owner, rpc, request, caller);
    void ended.then(([result, written]) => {
      if (!isCounted) parts.metrics.method(rpc.name).ended(isProblem<Refusal>(result) ? result.code : status.OK, 0);
      caller.answer(result, written, index);
    });
  };
}

function definitionKeyOf<Request>({ operation }: CommandRpc<Request, unknown>, request: Request): bigint | undefined {
  const creation = creationOf(operation, request);
  if (creation !== undefined) return creation.bpmnProcessId === '' ? creation.processDefinitionKey : undefined;
  const { decisionId, decisionKey, resourceKey } = request as { decisionId?: string; decisionKey?: bigint; resourceKey?: bigint };
  return decisionId ? undefined : (decisionKey ?? resourceKey);
}

function sendToOwner<Request, Response>(
  owner: ProxiedCluster,
  rpc: CommandRpc<Request, Response>,
  request: Request,
  { caller }: CommandCaller<Response>,
): Promise<Result<Response>> {
  const isCreate = creationOf(rpc.operation, request) !== undefined;
  const cannot =
    owner.entry.state === 'active' ? rpc.routingKeyOf?.(request) && 'keeps no request ids or business ids' : `is ${owner.entry.state}`;
  if (isCreate && cannot) {
    const cause = `the process definition key is of the foreign cluster ${owner.id}, which ${cannot}`;
    return Promise.resolve([
      refuse(status.FAILED_PRECONDITION, `${cause}: name the process by its id, or by its key from a deployment through the proxy`),
    ]);
  }
  return new Promise((resolve) => owner.forward(rpc, request, { caller }, (result) => resolve([result])));
}

function copyOf<Request>(rpc: CommandRpc<Request, unknown>, request: Request): Copy | undefined {
  const copy = { rpc: rpc as Copy['rpc'], request, isRepeatable: false };
  switch (rpc.name) {
    case 'DeployResource':
    case 'DeployProcess':
      return { ...copy, isRepeatable: true };
    case 'BroadcastSignal': {
      const { signalName: name, tenantId } = request as BroadcastSignalRequest;
      return { ...copy, event: { kind: 'signal', name, tenantId: tenantId || DEFAULT_TENANT } };
    }
    case 'PublishMessage':
      return messageCopy(request as PublishMessageRequest);
    case 'v1.PublishMessage': {
      const { message, requestId } = request as v1.PublishMessageRequest;
      // With an id, a repeated request counts once while the message lives.
      return message && messageCopy({ ...message, messageId: message.messageId || requestId });
    }
    default:
      return undefined;
  }
}

function messageCopy(request: PublishMessageRequest): Copy {
  const event = { kind: 'message', name: request.name, tenantId: request.tenantId || DEFAULT_TENANT };
  return {
    rpc: publishMessage as Copy['rpc'],
    request,
    event,
    isRepeatable: request.messageId !== '' && request.timeToLive >= REPEATABLE_TTL_MS,
  };
}

/** Our clusters come first, because they check the request and the rights of its caller. */
async function sendWithCopies<Response>(
  copy: Copy,
  foreign: readonly ProxiedCluster[],
  send: () => Promise<Result<Response>>,
  startEvents: StartEvents,
  parts: Parts,
): Promise<Result<Response>> {
  const { event } = copy;
  // A deployment would give a draining cluster new start events.
  const targets = foreign.filter(({ entry: { state } }) => state === 'active' || (state === 'draining' && event !== undefined));
  const starts = targets.length > 0 && event !== undefined && (await startsProcess(event, startEvents, parts));
  if (isProblem<Refusal>(starts)) return [starts];
  // An event that starts a process is not copied, because it would start an instance in each cluster.
  if (starts || targets.length === 0) return send();
  for (let tries = 1; tries < COPY_TRIES_MAX && targets.some(({ health }) => health === 'silent'); tries++)
    await sleep(parts.timers, COPY_PAUSE_MS);
  const away = targets.find((cluster) => cluster.health !== 'up' && !isGivenUp(cluster, parts));
  const remedy = ({ id }: ProxiedCluster): string =>
    event === undefined ? `\`millrace clusters drain ${id}\` ends its deployments` : lastResort(`lost ${id}`);
  if (away !== undefined) {
    const cause = `${away.unavailable?.problem}. It is foreign, so it cannot catch up later`;
    return [{ ...refuse(status.UNAVAILABLE, `${cause}: repeat the call when it is back. ${remedy(away)}`), isUnwritten: true }];
  }
  const sent = await send();
  // A repeated message may have missed its copies the first time.
  if (isProblem<Refusal>(sent[0]) && sent[0].code !== status.ALREADY_EXISTS) return sent;
  if (event === undefined) await sleep(parts.timers, START_EVENTS_AGE_MS);
  const failures = await Promise.all(targets.map((cluster) => copyTo(cluster, copy, parts)));
  const at = failures.findIndex((failure) => failure !== undefined);
  const [failure, cluster] = [failures[at], targets[at]];
  if (failure === undefined || cluster === undefined) return sent;
  const code = failure.code === status.INVALID_ARGUMENT ? status.FAILED_PRECONDITION : status.UNAVAILABLE;
  const cause = `the call has taken effect in the other clusters, but failed in the foreign cluster ${cluster.id}`;
  return [refuse(code, `${cause}. Repeat it when that can succeed; ${remedy(cluster)}. Its answer: ${failure.problem}`)];
}

/**
 * Whether the event starts a process. No cluster can say so while its partition 1 is busy or elects a leader. The proxy then retries,
 * because clients do not repeat a message without an id.
 */
async function startsProcess(event: StartEvent, startEvents: StartEvents, parts: Parts): Promise<boolean | Refusal> {
  const endMs = parts.clock.monotonicMs() + COPY_TRIES_MAX * COPY_PAUSE_MS;
  for (;;) {
    const starts = await startEvents.has(event);
    if (!isProblem<Refusal>(starts) || parts.clock.monotonicMs() >= endMs) return starts;
    await sleep(parts.timers, COPY_PAUSE_MS);
  }
}

/** Whether a cluster was removed or declared lost while a call was under way. */
function isGivenUp({ id }: ProxiedCluster, { clusters }: Parts): boolean {
  return !clusters.all.some((listed) => listed.id === id && listed.entry.state !== 'lost');
}

/** Resolves with the reason if the cluster may lack what it needs. */
async function copyTo(cluster: ProxiedCluster, { rpc, request, event, isRepeatable }: Copy, parts: Parts): Promise<Refusal | undefined> {
  for (let tries = 1; ; tries++) {
    const result = await new Promise((resolve) => cluster.forward(rpc, request, {}, resolve));
    if (!isProblem<Refusal>(result) || result.code === status.ALREADY_EXISTS) return undefined;
    if (isGivenUp(cluster, parts)) return undefined;
    // A cluster without signals, or without the tenant, has nothing that waits for this event, so the copy is not needed.
    const lacksTenant = result.code === status.INVALID_ARGUMENT && event?.tenantId !== DEFAULT_TENANT;
    if (event !== undefined && (result.code === status.UNIMPLEMENTED || lacksTenant)) return undefined;
    const mayRepeat = result.isUnwritten === true || (isRepeatable && result.code === status.UNAVAILABLE);
    if (!mayRepeat || tries === COPY_TRIES_MAX) return result;
    await sleep(parts.timers, COPY_PAUSE_MS);
  }
}
