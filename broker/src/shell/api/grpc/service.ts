/**
 * Binds the methods of a gRPC service for clients to their handlers, for both a broker and a proxy in front of several clusters. Each
 * method has a row in the table of operations (`operations.ts`), which gives its permission and its routing in a proxy: carried to
 * clusters, answered by the proxy itself, or refused. The types here check that each handler fits its row.
 */

import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import type { CommandRpc, CommandSteps } from '../../gateway/service/context/command-rpc.ts';
import type { GatewayContext, ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import type { QueryRpc } from '../../gateway/service/context/query-rpc.ts';
import type { Requester } from '../../gateway/service/context/submit.ts';
import type { Merge } from '../../gateway/service/operations/merge.ts';
import type { CarriedRouting, NameWith, Operation, operations } from '../../gateway/service/operations/operations.ts';
import type { Refusal } from '../../gateway/service/requests/refusal.ts';
import type { Failure, HandlerOf, HandlersOf, ResponseStream, UnaryHandler } from '../wire/calls.ts';
import { grpcError } from './grpc-error.ts';
import { operationOf } from './guarded-services.ts';
import { commandHandler, unaryHandler } from './handlers.ts';

/** A command of any kind. */
export interface AnyCommandRpc extends CommandSteps<never, unknown> {
  readonly operation: Operation;
  readonly codec?: { readonly name?: string } | undefined;
}

/** A method that submits many commands, each of them with `item`. */
interface Batched<Handler> {
  readonly item: AnyCommandRpc;
  serve(context: ServiceContext): Handler;
}

/** A method that a proxy answers in another way than a broker. `restAddress` returns `host:port` of the proxy's REST API. */
interface Twofold<Handler> {
  inBroker(context: GatewayContext): Handler;
  inProxy(context: ServiceContext, restAddress: () => string): Handler;
}

/**
 * The kinds of handler that a method may have, by its routing. A method without a row gets a string type, which is the compiler's message.
 */
type Binding<Name, Method> =
  Method extends MethodDefinition<infer Request, infer Response>
    ? Name extends NameWith<CarriedRouting>
      ? (typeof operations)[Name]['merge'] extends Merge<Response> | undefined
        ? CommandRpc<Request, Response> | QueryRpc<Request, Response> | Batched<HandlerOf<Method>>
        : 'the merge of its row is for another response'
      : Name extends NameWith<'proxy'>
        ? ((context: ServiceContext) => HandlerOf<Method>) | Twofold<HandlerOf<Method>>
        : Name extends NameWith<'refused'>
          ? (context: GatewayContext) => HandlerOf<Method>
          : 'the method needs a row in operations.ts, with askedBy: client'
    : never;

export type Bindings<Definition> = { readonly [Name in keyof Definition]: Binding<Name, Definition[Name]> };

type AnyBinding = AnyCommandRpc | QueryRpc<never, object> | Batched<unknown> | Twofold<unknown> | ((context: never) => unknown);

export interface Service<Definition extends ServiceDefinition = ServiceDefinition> {
  readonly definition: Definition;
  readonly bindings: Readonly<Record<string, AnyBinding>>;
  /** Whether the answers to commands have a trailer with the command's position in the log, so that clients can read their own writes. */
  readonly sendsPosition: boolean;
}

/**
 * Defines a service. A call does not compile if a method has no row, no handler, or a handler that does not fit its row or its messages.
 */
export function service<Definition extends ServiceDefinition>(
  definition: Definition,
  bindings: NoInfer<Bindings<Definition>>,
  { sendsPosition = false } = {},
): Service<Definition> {
  return { definition, bindings: bindings as unknown as Service['bindings'], sendsPosition };
}

/** Binds a method with one response to a function. */
export function unary<Context, Request, Response>(
  run: (request: Request, context: Context, requester: Requester) => Promise<Response | Refusal>,
): (context: Context) => UnaryHandler<Request, Response> {
  return (context) => unaryHandler((request, requester) => run(request, context, requester));
}

/** The commands that the methods of a service submit. */
export function commandsOf({ bindings }: Service): AnyCommandRpc[] {
  return Object.values(bindings).flatMap((binding) => ('item' in binding ? [binding.item] : 'codec' in binding ? [binding] : []));
}

/** What only a proxy has. */
export interface ProxyParts {
  restAddress(): string;
  /** Refuses a method that is about one cluster. */
  refusalOf(method: string): Refusal;
}

/** Makes the handlers of a broker, or with `proxy` those of a proxy. */
export function handlersOf<Definition extends ServiceDefinition>(
  { definition, bindings, sendsPosition }: Service<Definition>,
  ...[context, proxy]: [GatewayContext] | [ServiceContext, ProxyParts]
): HandlersOf<Definition> {
  const handlerOf = (binding: AnyBinding, { fleet }: Operation, path: string): unknown => {
    if (proxy !== undefined && fleet === 'refused') return refusing(() => proxy.refusalOf(path.slice(path.lastIndexOf('/') + 1)));
    if (typeof binding === 'function') return binding(context as never);
    if ('item' in binding) return binding.serve(context);
    if ('inProxy' in binding)
      return proxy === undefined ? binding.inBroker(context as GatewayContext) : binding.inProxy(context, () => proxy.restAddress());
    if ('method' in binding) return unaryHandler((request: never, requester) => context.query(binding, request, requester));
    return commandHandler(binding as CommandRpc<never, unknown>, context, { sendsPosition });
  };
  const handlers = Object.entries(bindings).map(([name, binding]) => {
    const path = definition[name]?.path ?? name;
    return [name, handlerOf(binding, operationOf(path), path)];
  });
  return Object.fromEntries(handlers) as HandlersOf<Definition>;
}

function refusing(refusal: () => Refusal): (call: ResponseStream<unknown>, respond?: (failure: Failure) => void) => void {
  return (call, respond) => (respond === undefined ? void call.emit('error', grpcError(refusal())) : respond(grpcError(refusal())));
}
