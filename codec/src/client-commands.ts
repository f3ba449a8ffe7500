/** Wraps the commands of a client that carry variables. */
import {
  type Client,
  describeIssues,
  type EnqueueItem,
  type JobDefinition,
  type JobOutcome,
  MillraceError,
  parseJson,
  type Schedule,
  type Schema,
  stringifyJson,
} from '@millrace/client';
import type { Members } from './envelope.ts';
import type { Session } from './session.ts';

type Commands = Omit<Client, 'command'>;
type Job = string | JobDefinition<unknown, unknown, unknown> | undefined;
type Send = (request: unknown, options?: unknown) => Promise<unknown>;
/** Makes a session for one set of variables. */
type Open = () => Session;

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

export function wrapCommands<C extends Commands>(client: C, open: Open): C {
  const sending =
    (send: Send): Send =>
    async (request, options) =>
      send(await encodeRequest(request, open), options);
  const more: Partial<Commands> = {
    ...Object.fromEntries(WITH_VARIABLES.map((name) => [name, sending(client[name].bind(client) as Send)])),
    ...enqueueCommands(client, open),
    createInstance: creating(sending(client.createInstance.bind(client) as Send), open) as Commands['createInstance'],
    schedules: schedulesOf(client, open),
    batchOperations: {
      ...client.batchOperations,
      start: async (request) => client.batchOperations.start(await encodeRequest(request, open)),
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

/** Leaves a malformed request as it is, for the client to refuse. */
async function encodeRequest<R>(request: R, open: Open): Promise<R> {
  if (typeof request !== 'object' || request === null) return request;
  if (Array.isArray(request)) {
    const items: unknown[] = [];
    for (const item of request as unknown[]) items.push(await encodeRequest(item, open));
    return items as R;
  }
  const copy: Record<string, unknown> = { ...(request as Members) };
  const { variables } = request as Members;
  // In a modification, `variables` is a list of instructions.
  if (Array.isArray(variables)) copy['variables'] = await encodeRequest(variables, open);
  else if (typeof variables === 'object' && variables !== null) copy['variables'] = await open().encode(variables);
  for (const name of HOLDERS) if (name in copy) copy[name] = await encodeRequest(copy[name], open);
  return copy as R;
}

function creating(send: Send, open: Open): Send {
  return async (request, options) => {
    const { awaitResult, resultSchema } = Object(request) as { awaitResult?: boolean; resultSchema?: Schema };
    if (awaitResult !== true) return send(request, options);
    const completed = (await send({ ...(request as object), resultSchema: undefined }, options)) as { readonly variables: object };
    const variables = await open().decode(completed.variables);
    const checked = await resultSchema?.['~standard'].validate(variables);
    if (checked?.issues)
      throw new MillraceError('MALFORMED_ANSWER', `Expected variables that fit the schema, but ${describeIssues(checked.issues)}`);
    return { ...completed, variables: checked === undefined ? variables : checked.value };
  };
}

/** Checks the input as a worker will see it. Returns the job without its schema, which no envelope would fit. */
async function checkedJob<J extends Job>(job: J, variables: object | undefined, open: Open): Promise<J> {
  if (typeof job !== 'object' || job?.input === undefined) return job;
  const session = open();
  const { issues } = await job.input['~standard'].validate(session.unpack(parseJson(stringifyJson(session.pack(variables ?? {})) ?? '{}')));
  if (issues === undefined) return { ...job, input: undefined };
  const reason = `Expected variables whose JSON fits the input schema of '${job.type}', but ${describeIssues(issues)}`;
  throw new MillraceError('INVALID_ARGUMENT', reason, { details: { reason, notWritten: true } });
}

function enqueueCommands(client: Commands, open: Open): Pick<Commands, 'enqueue' | 'enqueueAll' | 'result'> {
  const encodeItem = async (item: EnqueueItem): Promise<EnqueueItem> =>
    encodeRequest({ ...item, job: await checkedJob(item.job as Job & {}, item.variables, open) } as EnqueueItem, open);
  return {
    async enqueue(job, variables, options) {
      const item = await encodeItem({ job, variables } as EnqueueItem);
      return client.enqueue(item.job as never, item.variables, options);
    },
    async enqueueAll(items, options) {
      const given: unknown = items;
      if (!Array.isArray(given)) return client.enqueueAll(items, options);
      const encoded: (EnqueueItem | MillraceError)[] = [];
      for (const item of items) encoded.push(await encodeItem(item as EnqueueItem).catch((error: unknown) => MillraceError.from(error)));
      const valid = encoded.filter((item): item is EnqueueItem => !MillraceError.is(item));
      const runs = (await client.enqueueAll(valid, options)).values();
      return encoded.map((item) => (MillraceError.is(item) ? item : runs.next().value)) as never;
    },
    result: async (key, options) => (await open().decode((await client.result(key, options)) as object)) as never,
  };
}

function schedulesOf({ schedules }: Commands, open: Open): Commands['schedules'] {
  /** A schedule of a deleted subject can still be paused: only reading its variables throws. */
  const decoded = async <S extends Schedule>(schedule: S): Promise<S> => {
    try {
      return { ...schedule, variables: schedule.variables && (await open().decode(schedule.variables)) };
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
      const job = await checkedJob(settings?.job, { ...settings?.variables, scheduledAt: new Date(0) }, open);
      return decoded(await schedules.set(await encodeRequest({ ...settings, job }, open), options));
    },
    get: async (schedule, options) => decoded(await schedules.get(schedule, options)),
    pause: async (schedule, options) => decoded(await schedules.pause(schedule, options)),
    resume: async (schedule, options) => decoded(await schedules.resume(schedule, options)),
  };
}
