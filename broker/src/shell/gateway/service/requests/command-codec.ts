/** The form in which a command and its response cross from a proxy to a cluster, or between clusters. */
import { encodeMessage, type MessageEncoder } from '@millrace/proto/fast-writer';

/** How a message becomes bytes. */
export interface Codec<T> {
  write(message: T): Buffer;
  read(bytes: Uint8Array): T;
}

/** A generated message. */
export type Message<T> = MessageEncoder<T> & { decode(bytes: Uint8Array): T };

interface Traits {
  /** The name on the wire, if another handler has the same `name`. Proxies and clusters of different builds must agree on it. */
  readonly name?: string;
  /** Names of the members of request and response that hold definition keys. They differ between clusters, and are translated. */
  readonly definitionKeys?: ReadonlySet<string>;
  /** The request is the outcome of a job, and may have an operation reference that its message lacks. */
  readonly isOutcome?: boolean;
}

export interface CommandCodec<Request, Response> extends Traits {
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
}

const KEY_NAMES = ['processDefinitionKey', 'targetProcessDefinitionKey', 'decisionKey', 'decisionRequirementsKey', 'resourceKey'] as const;
export const OF_DEFINITIONS = { definitionKeys: new Set<string>(KEY_NAMES) };
export const OF_DEPLOYMENT = { definitionKeys: new Set([...KEY_NAMES, 'key', 'deploymentKey', 'decisionDefinitionKey', 'formKey']) };
export const OUTCOME = { isOutcome: true };

/** The names of the members of a message, at any depth. */
type NamesIn<T> = T extends Uint8Array
  ? never
  : T extends readonly (infer Item)[]
    ? NamesIn<Item>
    : T extends object
      ? { [Name in keyof T]-?: Name | NamesIn<T[Name]> }[keyof T]
      : never;

/** Messages with a definition key do not compile without `definitionKeys`. */
type TraitsOf<Messages> = [Extract<NamesIn<Messages>, (typeof KEY_NAMES)[number]>] extends [never]
  ? [traits?: Traits]
  : [traits: Traits & typeof OF_DEFINITIONS];

export function commandCodec<Request, Response>(
  request: Message<Request>,
  response: Message<Response> | Codec<Response>,
  ...[traits]: NoInfer<TraitsOf<Request | Response>>
): CommandCodec<Request, Response> {
  return { request: codecOf(request), response: 'read' in response ? response : codecOf(response), ...traits };
}

function codecOf<T>(message: Message<T>): Codec<T> {
  return { write: (value) => encodeMessage(message, value), read: (bytes) => message.decode(bytes) };
}
