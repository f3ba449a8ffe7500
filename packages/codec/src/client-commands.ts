/**
 * Applies the payload codec to a client: wraps each command that carries variables, to encode them on the way out and decode them on the
 * way back. Encoding replaces a value with an "envelope", a JSON object that holds it encrypted ("sealed") or refers to it in an object
 * store. Each "subject", such as a customer, has its own encryption key.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  type ApiCodec,
  type CallOptions,
  type WrappableClient as Commands,
  type EnqueueItem,
  type JobDefinition,
  type JobOutcome,
  MillraceError,
  type Runs,
  type Schedule,
  type Schema,
} from '@millrace/client';
import { describeIssues, parseJson, stringifyJson } from '@millrace/client/internal';
import { unlessAborted } from './abort.ts';
import { MEMBER, type Members } from './envelope.ts';
import { opened, runsOf } from './run-commands.ts';
import type { Session } from './session.ts';

type Job = string | JobDefinition<unknown, unknown, unknown> | undefined;
type Send = (request: unknown, options?: CallOptions) => Promise<unknown>;
/** Makes a session for one set of variables. */
type Open = (tenantId?: string) => Session;
/**
 * Encodes a request that was copied synchronously during the call. The copy is needed because a caller may change its objects as soon as it
 * has the promise.
 */
type Prepared<T> = () => Promise<T>;

/** Commands whose request has `variables`, itself or in one of {@link HOLDERS}. A decision reads its variables, and keeps none. */
const WITH_VARIABLES = [
  'createInstances',
  'setVariables',
  'modifyInstance',
  'activateAdHocElements',
  'publishMessage',
  'correlateMessage',
  'broadcastSignal',
  'evaluateConditional',
  'completeJob',
  'failJob',
  'throwError',
  'saveCheckpoint',
  'completeUserTask',
] as const satisfies readonly (keyof Commands)[];
const HOLDERS = ['activate', 'move', 'elements', 'result', 'activateElements', 'plan'];
/** Members of a request that the broker must read, so they cannot be encrypted. They are checked for values that should be. */
const KEYS = ['id', 'businessId', 'requestId', 'messageId', 'correlationKey', 'name', 'signalName', 'code', 'sequence', 'queue', 'tags'];

export function wrapCommands<C extends Commands>(client: C, open: Open): C {
  const sending =
    (send: Send): Send =>
    async (request, options) => {
      const copied = copyOf(options);
      return send(await unlessAborted(prepareRequest(request, open), copied), copied);
    };
  const more: Partial<Commands> = {
    ...Object.fromEntries(WITH_VARIABLES.map((name) => [name, sending(client[name].bind(client) as Send)])),
    ...enqueueCommands(client, open),
    createInstance: creating(sending(client.createInstance.bind(client) as Send), open) as Commands['createInstance'],
    schedules: schedulesOf(client, open),
    ...(client.runs && {
      runs: { ...runsOf({ ...client.runs, retry: retrying(client.runs, open) }, open), send: sendingToRun(client.runs, open) },
    }),
    ...(client.api && { api: client.api.withCodec(apiCodecOf(open)) }),
    batchOperations: {
      ...client.batchOperations,
      start: async (request, options) => client.batchOperations.start(await unlessAborted(prepareRequest(request, open), options), options),
    },
    async openJobStream(options) {
      const stream = await client.openJobStream(options);
      const report = stream.report.bind(stream);
      // An outcome without variables keeps its place in the order of the stream.
      const encoding = (outcome: JobOutcome) =>
        'variables' in outcome || 'result' in outcome ? encodeRequest(outcome, open).then(report) : report(outcome);
      return Object.assign(stream, { report: encoding });
    },
  };
  return { ...client, ...more };
}

function copyOf<T>(options: T): T {
  return typeof options === 'object' && options !== null ? { ...options } : options;
}

async function encodeRequest<R>(request: R, open: Open): Promise<R> {
  return prepareRequest(request, open)();
}

/** Leaves a malformed request as it is, for the client to refuse. */
function prepareRequest<R>(request: R, open: Open): Prepared<R> {
  const writes: [Record<string, unknown>, Prepared<object>][] = [];
  const copyPart = (part: unknown): unknown => {
    if (typeof part !== 'object' || part === null) return part;
    if (Array.isArray(part)) return part.map(copyPart);
    const copy: Record<string, unknown> = { ...(part as Members) };
    const { variables, tenantId } = part as Members & { readonly tenantId?: string };
    // In a modification, `variables` is a list of instructions.
    if (Array.isArray(variables)) copy['variables'] = copyPart(variables);
    else if (typeof variables === 'object' && variables !== null) writes.push([copy, open(tenantId).prepare(variables, keysOf(copy))]);
    for (const name of HOLDERS) if (name in copy) copy[name] = copyPart(copy[name]);
    return copy;
  };
  const copied = copyPart(request) as R;
  return async () => {
    for (const [holder, write] of writes) holder['variables'] = await write();
    return copied;
  };
}

function keysOf(request: Members): readonly string[] {
  return KEYS.flatMap((name) => request[name]).filter((key) => typeof key === 'string');
}

function apiCodecOf(open: Open): ApiCodec {
  return {
    prepare(variables, around) {
      // The gRPC request has the tags of a run in the field `values`.
      const keys = keysOf({ ...around, code: around['errorCode'], tags: around['values'] ?? around['tags'] });
      return open(around['tenantId'] as string | undefined).prepare(variables, keys);
    },
    open: (variables) => open().open(variables),
  };
}

function creating(send: Send, open: Open): Send {
  return async (request, options) => {
    const { awaitResult, resultSchema } = Object(request) as { awaitResult?: boolean; resultSchema?: Schema };
    if (awaitResult !== true) return send(request, options);
    const completed = (await send({ ...(request as object), resultSchema: undefined }, options)) as { readonly variables: object };
    const variables = await open().open(completed.variables);
    const checked = await resultSchema?.['~standard'].validate(variables);
    if (checked?.issues)
      throw new MillraceError('MALFORMED_ANSWER', `Expected variables that fit the schema, but ${describeIssues(checked.issues)}`);
    return { ...completed, variables: checked === undefined ? variables : checked.value };
  };
}

/** Validates the input as a worker will see it. Returns the job without its schema, against which the client would reject the envelopes. */
function prepareJob(job: Job, variables: object | undefined, open: Open): Prepared<Job> {
  if (typeof job !== 'object' || job?.input === undefined) return async () => job;
  const [session, input] = [open(), job.input];
  const seen = session.unpack(parseJson(stringifyJson(session.pack(variables ?? {})) ?? '{}'));
  return async () => {
    const { issues } = await input['~standard'].validate(seen);
    if (issues === undefined) return { ...job, input: undefined };
    const reason = `Expected variables whose JSON fits the input schema of '${job.type}', but ${describeIssues(issues)}`;
    throw new MillraceError('INVALID_ARGUMENT', reason, { details: { reason, notWritten: true } });
  };
}

/** `input` is what the job's schema must accept. Only the returned function fails, so that one item does not stop the others. */
function prepareItem<I extends { readonly job?: unknown }>(item: I, input: object | undefined, open: Open): Prepared<I> {
  try {
    const [check, write] = [prepareJob(item.job as Job, input, open), prepareRequest(item, open)];
    return async () => {
      const job = await check();
      return { ...(await write()), job };
    };
  } catch (error) {
    return () => Promise.reject(MillraceError.from(error));
  }
}

function enqueueCommands(client: Commands, open: Open): Pick<Commands, 'enqueue' | 'enqueueAll' | 'result'> {
  return {
    async enqueue(job, variables, options) {
      const copied = copyOf(options);
      const write = prepareItem({ ...copied, job, variables } as EnqueueItem, variables as object | undefined, open);
      const item = await unlessAborted(write, copied);
      return client.enqueue(item.job as never, item.variables, copied);
    },
    async enqueueAll(items, options) {
      const given: unknown = items;
      if (!Array.isArray(given)) return client.enqueueAll(items, options);
      const encoded: (EnqueueItem | MillraceError)[] = [];
      const prepared = (given as EnqueueItem[]).map((item) => prepareItem(item, item?.variables, open));
      for (const write of prepared) encoded.push(await unlessAborted(write, options).catch((error: unknown) => MillraceError.from(error)));
      const valid = encoded.filter((item): item is EnqueueItem => !MillraceError.is(item));
      const runs = (await client.enqueueAll(valid, options)).values();
      return encoded.map((item) => (MillraceError.is(item) ? item : runs.next().value)) as never;
    },
    result: async (key, options) => (await opened(await client.result(key, options), open())) as never,
  };
}

function sendingToRun(runs: Runs, open: Open): Runs['send'] {
  return async (ref, name, data, given) => {
    const options = { ...given };
    const named = typeof ref === 'object' && ref !== null && !('key' in ref) ? ref : undefined;
    const input = options.orEnqueue as object | undefined;
    const message = prepareRequest({ ...named, name, requestId: options.requestId, variables: data }, open);
    const start = named && input && (await unlessAborted(prepareItem({ ...named, variables: input }, input, open), options));
    const { variables } = await unlessAborted(message, options);
    if (!start) return runs.send(ref, name, variables, options);
    return runs.send({ ...named, job: start.job }, name, variables, { ...options, orEnqueue: start.variables as never });
  };
}

function retrying(runs: Runs, open: Open): Runs['retry'] {
  return async (ref, given) => {
    const options = { ...given };
    const input = options.input as object | undefined;
    if (!input) return runs.retry(ref, options);
    const named = typeof ref === 'object' && ref !== null && !('key' in ref) ? ref : undefined;
    const item = await unlessAborted(prepareItem({ job: undefined, ...named, variables: input }, input, open), options);
    return runs.retry(named ? { ...named, job: item.job as typeof named.job } : ref, { ...options, input: item.variables as never });
  };
}

/** The text of encoded variables, without the parts that differ each time that the same values are written. */
function shapeOf(variables: object | undefined): string {
  return (stringifyJson(variables) ?? '').replaceAll(/"(?:data|object|sha256)":"[^"]*"/g, '');
}

/**
 * Returns the envelopes that the schedule already has, if they hold the same values under the same keys. Each encryption differs, so
 * setting an unchanged schedule again would otherwise count as a change.
 */
async function unchangedOr(variables: object | undefined, read: () => Promise<Schedule>, open: Open): Promise<object | undefined> {
  const shape = shapeOf(variables);
  if (variables === undefined || !shape.includes(`"${MEMBER}":`)) return variables;
  try {
    const stored = (await read()).variables;
    if (stored === undefined || shapeOf(stored) !== shape) return variables;
    const given = parseJson(stringifyJson(variables) ?? '{}') as object;
    return isDeepStrictEqual(await open().open(stored), await open().open(given)) ? stored : variables;
  } catch {
    // There is no such schedule, or this caller cannot read it. New envelopes are right in any case.
    return variables;
  }
}

function schedulesOf({ schedules }: Commands, open: Open): Commands['schedules'] {
  /** If the subject's keys were deleted, the schedule can still be paused: only reading its variables throws. */
  const decoded = async <S extends Schedule>(schedule: S): Promise<S> => {
    try {
      return { ...schedule, variables: schedule.variables && (await open().open(schedule.variables)) };
    } catch (error) {
      return Object.defineProperty({ ...schedule }, 'variables', {
        get(): never {
          throw error;
        },
      });
    }
  };
  return {
    ...schedules,
    async set(settings, options) {
      const encoded = await unlessAborted(
        prepareItem({ ...settings }, { ...settings?.variables, scheduledAt: new Date(0) }, open),
        options,
      );
      const { id, tenantId } = encoded;
      const variables = await unchangedOr(encoded.variables, () => schedules.get({ id, tenantId }, options), open);
      return decoded(await schedules.set({ ...encoded, variables }, options));
    },
    get: async (schedule, options) => decoded(await schedules.get(schedule, options)),
    pause: async (schedule, options) => decoded(await schedules.pause(schedule, options)),
    resume: async (schedule, options) => decoded(await schedules.resume(schedule, options)),
  };
}
