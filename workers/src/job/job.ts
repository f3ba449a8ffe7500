/**
 * A job as a handler sees it, and how it is read from the wire. Nothing here throws for what a
 * broker sent.
 */
import { inspect } from 'node:util';
import type { JobKey } from '@millrace/client';
import { parseJson, splitHeaders } from '@millrace/client/internal';
import type { RawJob } from '../connection/gateway.ts';
import { messageOf, NonRetryable } from './errors.ts';
import { withoutEnvelopes } from './unopened.ts';

/** Process variables whose shape nobody declared. */
export type Variables = { readonly [name: string]: unknown };

/** One job, leased to this worker. Keys are strings of digits, as the client takes them. */
export interface Job<V = Variables> {
  readonly key: JobKey;
  /** The idempotency key: an opaque text that never changes, and differs between installations. Only a job that a test has made can lack it. */
  readonly id?: string;
  /** Job type of its element. */
  readonly type: string;
  /** The fetched variables, converted by the task's input schema if it has one. Integers beyond 2^53 are bigint. */
  readonly variables: V;
  /** Headers of its element in the model. */
  readonly headers: Readonly<Record<string, string>>;
  readonly processInstanceKey: RawJob['processInstanceKey'];
  /** Id of the process in the model. */
  readonly processId: string;
  /** Version of the definition, from 1. */
  readonly processVersion: number;
  readonly processDefinitionKey: RawJob['processDefinitionKey'];
  /** Id of the element in the model. */
  readonly elementId: string;
  readonly elementInstanceKey: RawJob['elementInstanceKey'];
  /**
   * Counts the attempts of the job over all workers, from 1: a failure that uses a retry and a lost lease end one. It is always 1
   * from Zeebe, where `ctx.attempt` is the best guess.
   * Only a job that a test has made can lack it.
   */
  readonly attempt?: number;
  /** Retries left, this attempt included. */
  readonly retries: number;
  /** When the initial lease ends, in milliseconds since 1970 by the broker's clock. `ctx.lease.deadline()` also reflects renewals. */
  readonly deadline: number;
  /** The tenant that owns the job; `<default>` if tenants are not used. */
  readonly tenantId: string;
  /** Name of the worker it was handed to. */
  readonly worker: string;
  /** Id of the cluster it came from. */
  readonly cluster: string;
  /** Whether the job belongs to an element itself, or for example to one of its listeners. */
  readonly kind: RawJob['kind'];
  /** The event that an execution or task listener reacts to; undefined for other jobs. */
  readonly listenerEvent: RawJob['listenerEvent'];
  /** Present for task listeners' jobs. */
  readonly userTask: RawJob['userTask'];
  /** Tags of the instance. */
  readonly tags: readonly string[];
  /** The id, enqueue time, attempts and tags of an enqueued, scheduled or called job. */
  readonly run?: RawJob['run'];
}

/** The reason why a job could not be read. */
export interface Problem {
  readonly problem: string;
}

/** Whether a function returned a problem instead of its value. */
export function isProblem(value: object): value is Problem {
  return 'problem' in value;
}

/** Whether the job was created with a backoff range, from which the broker computes the wait after each failure. */
export function hasStoredBackoff({ headersJson }: RawJob): boolean {
  return headersJson.includes('"millrace:backoff":');
}

/** The first and the longest wait of that range, in milliseconds. */
export function storedBackoffOf({ headersJson }: RawJob): { readonly from: number; readonly to: number } | undefined {
  const [, from, to] = /"millrace:backoff":"(\d+)-(\d+)"/.exec(headersJson) ?? [];
  return from === undefined ? undefined : { from: Number(from), to: Math.max(Number(from), Number(to)) };
}

/** Variables with longer JSON (in UTF-16 units) are parsed on first access. For shorter ones, a getter saves next to nothing. */
const EAGER_LENGTH_MAX = 1_024;

/**
 * Reads a job. Returns a problem when its variables or headers are not JSON objects. Of long variables it checks only the
 * braces: if they turn out to be no JSON, reading `variables` throws `NonRetryable`.
 */
export function readJob(raw: RawJob, cluster: string, hasCodec: boolean): Job | Problem {
  const text = raw.variablesJson;
  const isLazy = text.length > EAGER_LENGTH_MAX && text.startsWith('{') && text.endsWith('}');
  const variables = isLazy ? undefined : readObject('variables', text, !hasCodec);
  if (variables !== undefined && isProblem(variables)) return variables;
  const all = readObject('headers', raw.headersJson);
  if (isProblem(all)) return all;
  const { headers, id, attempt } = splitHeaders(all.object);
  const job = {
    key: raw.key,
    id: id ?? raw.key,
    type: raw.type,
    headers,
    processInstanceKey: raw.processInstanceKey,
    processId: raw.processId,
    processVersion: raw.processVersion,
    processDefinitionKey: raw.processDefinitionKey,
    elementId: raw.elementId,
    elementInstanceKey: raw.elementInstanceKey,
    attempt,
    retries: raw.retries,
    deadline: raw.deadline,
    tenantId: raw.tenantId,
    worker: raw.worker,
    cluster,
    kind: raw.kind,
    listenerEvent: raw.listenerEvent,
    userTask: raw.userTask,
    tags: raw.tags,
    run: raw.run,
  };
  return variables === undefined ? withLazyVariables(job, text, hasCodec) : Object.assign(job, { variables: variables.object });
}

/** Whether two deliveries with the same key are the same job, by their ids. A broker whose data was wiped reuses keys for other jobs. */
export function isSameJob(one: Pick<RawJob, 'headersJson'>, other: Pick<RawJob, 'headersJson'>): boolean {
  const [id, otherId] = [one, other].map(({ headersJson }) => {
    const all = readObject('headers', headersJson);
    return isProblem(all) ? undefined : splitHeaders(all.object).id;
  });
  return id === otherId;
}

const SOURCE = Symbol('variables');

/** Has the JSON text until the variables are read. */
interface LazyJob {
  readonly [SOURCE]: { text: string | undefined; variables: Variables; readonly hasCodec: boolean };
}

/** An own, enumerable property, so that copies of the job get the variables. All jobs share these functions, and so one V8 shape. */
const lazyVariables: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: LazyJob): Variables {
    const source = this[SOURCE];
    if (source.text === undefined) return source.variables;
    const read = readObject('variables', source.text, !source.hasCodec);
    if (isProblem(read)) throw new NonRetryable(read.problem);
    source.text = undefined;
    return (source.variables = read.object);
  },
  set(this: LazyJob, variables: Variables) {
    Object.assign(this[SOURCE], { text: undefined, variables });
  },
};

/** Makes `console.log(job)` show the variables, and not their accessor. */
const inspection: PropertyDescriptor = {
  value(this: object): object {
    return { ...this };
  },
};

function withLazyVariables(job: Omit<Job, 'variables'>, text: string, hasCodec: boolean): Job {
  Object.defineProperty(job, SOURCE, { value: { text, variables: empty, hasCodec } });
  Object.defineProperty(job, inspect.custom, inspection);
  return Object.defineProperty(job, 'variables', lazyVariables) as Job;
}

/** Whether nobody has read or replaced the variables of a job, which are then still as they were delivered. */
export function isUnread(job: Job): boolean {
  return (job as Partial<LazyJob>)[SOURCE]?.text !== undefined && !('value' in (Object.getOwnPropertyDescriptor(job, 'variables') ?? {}));
}

const empty: Variables = Object.freeze({});

function readObject(what: string, text: string, hidesEnvelopes = false): { readonly object: Variables } | Problem {
  if (text === '' || text === '{}') return { object: empty };
  try {
    const value = parseJson(text);
    if (typeof value === 'object' && value !== null && !Array.isArray(value))
      return { object: (hidesEnvelopes ? withoutEnvelopes(value, text) : value) as Variables };
    return { problem: `Expected the ${what} to be a JSON object, but they are ${Array.isArray(value) ? 'an array' : typeof value}` };
  } catch (error) {
    return { problem: `Expected the ${what} to be JSON, but they cannot be read: ${messageOf(error)}` };
  }
}
