/** Deprecated names of @millrace/client, as thin forms of what replaces them. */
import type { Client } from './client.ts';
import type { CallOptions } from './options.ts';
import type { AwaitResultRequest, CompletedInstance, CreatedInstance, CreateInstanceRequest } from './processes/instance-creation.ts';

/** The deprecated methods of a client. */
export interface DeprecatedClientMembers {
  /**
   * The fluent form of a method: `client.command('createInstance').processId('order').deadline('2s').send()`.
   *
   * @deprecated Call the method itself: `client.createInstance({ processId: 'order' }, { deadline: '2s' })`.
   */
  command<Name extends CommandName>(name: Name): CommandOf<Name>;
}

/**
 * The steps of a fluent command that set its `CallOptions`.
 *
 * @deprecated Pass `CallOptions` as the second argument of the method.
 */
export interface CommandSettings<Self> {
  /** How long one attempt may take. Default: the client's. */
  deadline(value: CallOptions['deadline']): Self;
  /** How the command is retried; false: never. Default: the client's. */
  retry(value: CallOptions['retry']): Self;
  /** Extra metadata. */
  headers(value: CallOptions['headers']): Self;
  /** Ends the call with CANCELLED. */
  signal(value: CallOptions['signal']): Self;
}

/**
 * A fluent command: one step for each field of its request. Each step returns a new command.
 *
 * @deprecated Pass the request to the method of the client.
 */
export type Command<Request, Answer, More = unknown> = More &
  CommandSettings<Command<Request, Answer, More>> & {
    readonly [Field in keyof Request]-?: (value: Request[Field]) => Command<Request, Answer, More>;
  } & {
    /** Sends the command. Resolves and rejects as the method does. */
    send(): Promise<Answer>;
  };

/**
 * The step of a fluent `createInstance` that waits for the result.
 *
 * @deprecated Pass `awaitResult: true` to `createInstance`.
 */
export interface AwaitStep {
  /** Waits until the instance has completed. */
  awaitResult(): Command<Omit<AwaitResultRequest, 'awaitResult'>, CompletedInstance>;
}

type Methods = Omit<Client, 'command' | 'with' | 'close' | 'openJobStream'>;

/** Lists and strings have no fields to step through, and options alone are no request. */
type IsRequest<Request> = [Extract<Request, string | readonly unknown[]> | Extract<keyof Request, keyof CallOptions>] extends [never]
  ? true
  : false;

/**
 * The methods that have a fluent form.
 *
 * @deprecated Use `keyof Client`.
 */
export type CommandName = {
  [Name in keyof Methods]: Methods[Name] extends (request: infer Request, options?: CallOptions) => Promise<unknown>
    ? IsRequest<NonNullable<Request>> extends true
      ? Name
      : never
    : never;
}[keyof Methods];

/**
 * The fluent form of a method.
 *
 * @deprecated Use `Client[Name]`.
 */
export type CommandOf<Name extends CommandName> = Name extends 'createInstance'
  ? Command<CreateInstanceRequest, CreatedInstance, AwaitStep>
  : Methods[Name] extends (request: infer Request, options?: CallOptions) => Promise<infer Answer>
    ? Command<NonNullable<Request>, Answer>
    : never;

type Send = (request: object, options: object) => Promise<unknown>;

const SETTINGS: ReadonlySet<string> = new Set(['deadline', 'retry', 'headers', 'signal'] satisfies (keyof CallOptions)[]);

/** Adds the deprecated methods to a client. */
export function withDeprecatedMembers(client: Omit<Client, keyof DeprecatedClientMembers>): Client {
  const command = <Name extends CommandName>(name: Name) => step(client[name] as Send, {}, {}) as CommandOf<Name>;
  return Object.assign(client, { command });
}

function step(send: Send, request: object, options: object): unknown {
  return new Proxy(request, {
    get(_request, name) {
      // A command is no promise: awaiting it sends nothing.
      if (typeof name === 'symbol' || name === 'then') return undefined;
      if (name === 'send') return () => send(request, options);
      if (SETTINGS.has(name)) return (value: unknown) => step(send, request, { ...options, [name]: value });
      return (value: unknown = true) => step(send, { ...request, [name]: value }, options);
    },
  });
}
