/** What emitters get: the calls of applications and their types, in no particular language. Types only. */

/** The file `emitters/<language>.ts` exports one as `emitter`. */
export interface Emitter {
  /** The files are committed as they are: no formatter runs. Each has `GENERATED` of text.ts in its first line. */
  emit(model: Model): readonly OutputFile[];
  /** The name of a call's method, by which the plugin checks that none is missing. */
  methodName(call: Call): string;
}

export interface OutputFile {
  /** Below `clients/<language>/`. */
  readonly path: string;
  readonly content: string;
}

export interface Model {
  /** Their names are unique. */
  readonly calls: readonly Call[];
  readonly streams: readonly Stream[];
  /** What the calls use, each after the messages that it contains. No two messages or enums have the same name. */
  readonly messages: readonly Message[];
  readonly enums: readonly Enum[];
}

/** Where protobuf's own generator has put a service, message or enum. */
export interface WireName {
  /** 'gateway_protocol' or 'millrace.v1'. */
  readonly package: string;
  /** Without the extension: 'gateway/gateway', 'millrace/v1/runs'. */
  readonly file: string;
  /** The enclosing messages, then its own name. */
  readonly path: readonly string[];
}

/** Lines of a comment; an empty one divides paragraphs. Names of fields are in backticks, as `Field.name` has them. */
export type Doc = readonly string[];

/** A unary RPC. */
export interface Call {
  /** In PascalCase. */
  readonly name: string;
  readonly doc: Doc;
  readonly service: WireName;
  /** The name of the RPC in its service. */
  readonly wireName: string;
  /** '/millrace.v1.Runs/ListRuns'. */
  readonly path: string;
  readonly request: Message;
  readonly response: Message;
  /** It is sent again after an unknown outcome. Always true with `requestId` or `batch`. */
  readonly idempotent: boolean;
  /** A field of the request. If it is empty, it gets a random id before the first attempt. */
  readonly requestId: Field | undefined;
  /** A list of the request, each of whose items has such a field of its own. */
  readonly batch: { readonly items: Field; readonly requestId: Field } | undefined;
  /** A duration of the request that is added to the deadline; `defaultMs` is added if it is 0. */
  readonly wait: { readonly field: Field; readonly defaultMs: number } | undefined;
  /** Such a call gets a second method, which iterates over `items` and passes `nextToken` as `token` until it is empty. */
  readonly pages: { readonly items: Field; readonly token: Field; readonly nextToken: Field } | undefined;
  /** A bulk call, which changes one page of things. It gets a second method, which goes through all pages and adds up `counts`. */
  readonly bulk: { readonly counts: readonly Field[]; readonly token: Field; readonly nextToken: Field } | undefined;
  /** What selects the things of a bulk call. On the wire, an empty list in it is no condition, so clients refuse one. */
  readonly selection: Selection | undefined;
}

export interface Selection {
  /** Of the request. */
  readonly field: Field;
  readonly filter: Message;
}

/** A server stream. Its method iterates over `items`. After a break it sends the request again, with the last `cursor` as `after`. */
export interface Stream extends Call {
  readonly items: Field;
}

export interface Message {
  /** In PascalCase. */
  readonly name: string;
  readonly doc: Doc;
  readonly wire: WireName;
  /** Without the deprecated ones. */
  readonly fields: readonly Field[];
  /** It is a request or a part of one, so it is converted for the wire. */
  readonly isSent: boolean;
  /** It is a response or a part of one, so it is converted from the wire. */
  readonly isReceived: boolean;
  /** It has a field of the kind 'variables', at any depth. */
  readonly hasVariables: boolean;
}

export interface Field {
  /** In snake_case, without the `_ms` of durations and times. It can be a keyword, such as `type` or `from`. */
  readonly name: string;
  /** As in the contract, where the gateway has camelCase. */
  readonly wireName: string;
  readonly doc: Doc;
  readonly type: FieldType;
  readonly isList: boolean;
  /** The wire tells absence from the default: it is `optional`, a single message, or in a oneof. */
  readonly hasPresence: boolean;
  /** A caller must give it; all other fields may be left out. A response always has it. */
  readonly isRequired: boolean;
  /** A key or time without presence, whose 0 is shown as absent. */
  readonly zeroIsAbsent: boolean;
  /** Sent for an int32 that is left out. With presence, an explicit 0 stays. */
  readonly defaultNumber: number | undefined;
  /** A bool with presence, for which true is sent if it is left out. An explicit false stays. */
  readonly defaultsToTrue: boolean;
  /** If it is sent empty, it gets the tenant of the client. */
  readonly isTenant: boolean;
  /** A message that is sent empty if it is left out, so that the client's tenant and the defaults of its fields apply. */
  readonly isSentEmpty: boolean;
  /** The same, but only while the string field with this `name`, of the same message, is not empty. `isSentEmpty` is then false. */
  readonly sentEmptyWith: string | undefined;
  /** The name of its oneof in the contract. Clients show the members as optional fields. */
  readonly oneof: string | undefined;
}

export type Scalar = 'string' | 'bool' | 'bytes' | 'double' | 'int32' | 'uint32' | 'int64' | 'uint64';

export type FieldType =
  | { readonly kind: 'scalar'; readonly scalar: Scalar }
  /** JSON text of any value. The empty text stands for none. */
  | { readonly kind: 'json' }
  /** JSON text of an object that passes the codec. The empty text stands for `{}`. */
  | { readonly kind: 'variables' }
  /** Milliseconds. */
  | { readonly kind: 'duration'; readonly scalar: 'int32' | 'int64' }
  /** An int64 of milliseconds since the epoch. */
  | { readonly kind: 'time' }
  /** An int64. `of` is such as 'processInstance', or 'any'. */
  | { readonly kind: 'key'; readonly of: string }
  | { readonly kind: 'enum'; readonly enum: Enum }
  | { readonly kind: 'message'; readonly message: Message };

/** A newer broker can send a number that it lacks, which must not fail the call. */
export interface Enum {
  /** In PascalCase. */
  readonly name: string;
  readonly doc: Doc;
  readonly wire: WireName;
  readonly values: readonly EnumValue[];
}

export interface EnumValue {
  /** In snake_case, without the name of the enum: 'unspecified', 'not_started'. */
  readonly name: string;
  readonly wireName: string;
  readonly number: number;
  readonly doc: Doc;
}
