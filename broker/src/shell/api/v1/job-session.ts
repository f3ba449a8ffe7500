/**
 * The service millrace.v1.JobSession: a job stream for clients that cannot use bidirectional streaming. A session is a series of sending
 * and receiving calls with one id. This file finds or opens the session that a call belongs to.
 */

import { JobSessionService } from '@millrace/proto/v1/job_session';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import { grpcError } from '../grpc/grpc-error.ts';
import { callerOf, onExpiry } from '../grpc/guarded-services.ts';
import { service } from '../grpc/service.ts';
import { type ExchangeCall, JobSessionCall } from './job-session-call.ts';
import { JobStreamSession } from './job-stream-session.ts';

/** Most sessions of a gateway. Sessions outlive their calls, so the limits of connections do not bound them. */
const SESSIONS_MAX = 20_000;
const ID_CHARACTERS_MAX = 64;

const SHUTTING_DOWN = refuse(status.UNAVAILABLE, 'the gateway is shutting down; open a new job session');
const RIGHTS_CHANGED = refuse(status.UNAVAILABLE, 'the access rules of the caller have changed; open a new job session');
const UNKNOWN_SESSION = refuse(
  status.NOT_FOUND,
  'this gateway does not have the job session: it has ended, or a load balancer has chosen another gateway. Route the calls of one client to one gateway',
);

interface Session {
  readonly duplex: JobSessionCall;
  /** The caller's access rules when the session was opened, as JSON. Each call compares them, because they may change between two calls. */
  readonly rights: string;
}

/** The sessions of one gateway. */
class JobSessions {
  readonly #context: ServiceContext;
  /** By caller and id, so that nobody reaches the session of another caller. */
  readonly #sessions = new Map<string, Session>();

  constructor(context: ServiceContext) {
    this.#context = context;
    // Sessions end at once, without a grace period: a gateway that stops takes no new calls, so they could not go on.
    const onShutdown = (): void => {
      for (const { duplex } of this.#sessions.values()) duplex.dispose(SHUTTING_DOWN);
    };
    context.shuttingDown.addEventListener('abort', onShutdown, { once: true });
  }

  readonly serve = (call: ExchangeCall): void => {
    const isSending = call.request.messages.length > 0 || call.request.close;
    const session = this.#find(call, !isSending && call.request.offset === 0n);
    if (isProblem<Refusal>(session)) return void call.emit('error', grpcError(session));
    if (session.rights !== rightsOf(call)) session.duplex.dispose(RIGHTS_CHANGED);
    onExpiry(call, (refusal) => session.duplex.dispose(refusal));
    if (isSending) session.duplex.addSender(call);
    else session.duplex.addReceiver(call);
  };

  #find(call: ExchangeCall, mayOpen: boolean): Session | Refusal {
    const { session: id, waitMs } = call.request;
    if (id.length === 0 || id.length > ID_CHARACTERS_MAX)
      return refuse(status.INVALID_ARGUMENT, `the id of a job session needs 1 to ${ID_CHARACTERS_MAX} characters; send a random UUID`);
    const key = JSON.stringify([callerOf(call)?.name, id]);
    const known = this.#sessions.get(key);
    if (known !== undefined) return known;
    if (!mayOpen) return UNKNOWN_SESSION;
    if (this.#context.shuttingDown.aborted) return SHUTTING_DOWN;
    if (this.#sessions.size >= SESSIONS_MAX)
      return refuse(status.RESOURCE_EXHAUSTED, `too many job sessions (limit ${SESSIONS_MAX}); add a gateway`);
    const session = { duplex: new JobSessionCall(this.#context.timers, () => this.#sessions.delete(key)), rights: rightsOf(call) };
    this.#sessions.set(key, session);
    new JobStreamSession(session.duplex, this.#context, 0, { call, protocol: waitMs > 0 ? 'grpc-poll' : 'push' }).start();
    return session;
  }
}

function rightsOf(call: ExchangeCall): string {
  return JSON.stringify(callerOf(call)?.rules ?? []);
}

const asIs = (bytes: Buffer): Buffer => bytes;
/** The job stream encodes its messages. */
const definition = { exchangeWork: { ...JobSessionService.exchangeWork, responseSerialize: asIs, responseDeserialize: asIs } };

export const jobSessionService = service(definition, { exchangeWork: (context) => new JobSessions(context).serve });
