/**
 * Authentication and authorization for gRPC: wraps each handler, so that only callers who may use the method reach it. A proxy calls with
 * its own credentials, which need the permission `forward`, and names the real caller in a header.
 */

import type { ServiceDefinition } from '@grpc/grpc-js';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { audit } from '../../gateway/service/authorization/audit.ts';
import type { Caller } from '../../gateway/service/authorization/caller.ts';
import { ON_BEHALF_OF_HEADER } from '../../gateway/service/authorization/on-behalf-of.ts';
import { type Operation, operationNamed, operations } from '../../gateway/service/operations/operations.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Access } from '../access/access.ts';
import type { AccessSettings } from '../access/access-file.ts';
import { EXPIRED } from '../access/stream-expiry.ts';
import { callerBehindProxy } from '../access/task-rules.ts';
import type { Credentials, Failure, ResponseStream, ServiceHost } from '../wire/calls.ts';
import { grpcError } from './grpc-error.ts';

/** A proxy without authentication refuses that header: it would pass the name on with its own credentials, which the clusters trust. */
const UNPROVEN_NAME = refuse(
  status.PERMISSION_DENIED,
  `a proxy without --access does not accept the header ${ON_BEHALF_OF_HEADER}: leave it out, or give the proxy an access file and sign in`,
);

/** Who may call, and the log that records administrative calls. */
export interface GuardOptions {
  /** Asks who calls. Default: everybody may do everything. */
  readonly access?: Access | undefined;
  readonly log?: Logger | undefined;
  readonly isProxy?: boolean;
}

type Respond = (failure: Failure) => void;
type Handler = (call: { readonly credentials: Credentials } & Partial<ResponseStream<unknown>>, respond?: Respond) => void;

const callers = new WeakMap<object, Caller>();

const expiryHandlers = new WeakMap<object, (refusal: Refusal) => void>();

const guards = new WeakMap<object, Access>();

/** Returns the current access settings for a proxy's stream of forwarded commands. Undefined if authentication is off. */
export function accessAt(call: object): AccessSettings | undefined {
  return guards.get(call)?.settings;
}

/** Returns the caller that a proxy names for a forwarded command, with this broker's rules applied. */
export function forwardedCaller(call: object, text: string): ReturnType<typeof callerBehindProxy> {
  return callerBehindProxy(text, accessAt(call));
}

/** Returns who makes a call. Undefined if authentication is off. */
export function callerOf(call: object): Caller | undefined {
  return callers.get(call);
}

/**
 * Lets a handler end its stream in an orderly way when the caller's token has expired. From then on, it must send no new data.
 * Other streams fail at once.
 */
export function onExpiry(call: object, end: (refusal: Refusal) => void): void {
  expiryHandlers.set(call, end);
}

/** Returns the header `user-agent` of a call. */
export function userAgentOf(call: object): string | undefined {
  return (call as { readonly credentials?: Credentials }).credentials?.userAgent;
}

/**
 * Returns a host whose services check each call before their handlers get it. Without `access`, only the limits that a proxy
 * sends with a caller apply.
 */
export function guardedServices(host: ServiceHost, options: GuardOptions): ServiceHost {
  return {
    addService(service, handlers) {
      const guarded = Object.entries(service as ServiceDefinition).map(([name, { path }]) => {
        const handler = handlers[name as keyof typeof handlers] as unknown as Handler;
        const operation = operationOf(path);
        return [name, operation.permission.includes('open') ? handler : guard(handler, operation, options)];
      });
      host.addService(service, Object.fromEntries(guarded));
    },
  };
}

/**
 * Returns the operation of a method, which has its permission: `cancelProcessInstance` for
 * `/gateway_protocol.Gateway/CancelProcessInstance`. Throws if there is no such operation.
 */
export function operationOf(path: string): Operation {
  if (path.startsWith('/grpc.health.v1.Health/')) return operations.health;
  const name = path.slice(path.lastIndexOf('/') + 1);
  return operationNamed(name.charAt(0).toLowerCase() + name.slice(1));
}

function guard(handler: Handler, operation: Operation, { access, log, isProxy }: GuardOptions): Handler {
  return (call, respond) => {
    const { credentials } = call;
    if (access === undefined && credentials.onBehalfOf === undefined) return handler(call, respond);
    const refuseCall = (refusal: Refusal): void => {
      if (respond === undefined) call.emit?.('error', grpcError(refusal));
      else respond(grpcError(refusal));
    };
    if (access === undefined && isProxy === true) return refuseCall(UNPROVEN_NAME);
    const handle = (sender: Caller | Refusal | undefined): void => {
      // The client may have gone while its token was checked.
      if (call.cancelled === true) return;
      if (isProblem<Refusal>(sender)) return refuseCall(sender);
      const { onBehalfOf } = credentials;
      const found =
        onBehalfOf === undefined
          ? (sender as Caller)
          : (sender?.grant(operations.forward).refusal ?? callerBehindProxy(onBehalfOf, access?.settings));
      if (isProblem(found)) return refuseCall(found);
      // A method that only proxies may call is checked against the proxy itself, and any other against the caller that it names.
      const refusal = (operation.permission.includes('forward') ? sender : found)?.grant(operation).refusal;
      if (refusal !== undefined) return refuseCall(refusal);
      callers.set(call, found);
      audit(log, operation, found);
      if (operation === operations.forward && access !== undefined) guards.set(call, access);
      if (respond === undefined && access !== undefined) {
        const end = (refusal: Refusal): void => {
          if (refusal === EXPIRED) (expiryHandlers.get(call) ?? refuseCall)(refusal);
          // A stream of commands outlives a change of the rules, because each of its commands is checked.
          else if (operation !== operations.streamCommands) refuseCall(refusal);
        };
        for (const caller of new Set([sender, found])) call.once?.('cancelled', access.watch(caller, end));
      }
      handler(call, respond);
    };
    const sender = access?.identify(credentials);
    if (!(sender instanceof Promise)) return handle(sender);
    // The handler now runs in a promise, where the server would not catch what it throws.
    void sender.then(handle).catch((error: unknown) => refuseCall(refuse(status.INTERNAL, `internal error: ${String(error)}`)));
  };
}
