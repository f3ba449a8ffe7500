/** Deprecated names of @millrace/worker, as thin forms of what replaces them. */

import type {
  CallLimits,
  JobCommand,
  JobStream,
  JobStreamEvents,
  JobStreamSubscription,
  PollRequest,
  RawJob,
  JobGateway as WorkersGateway,
} from './connection/gateway.ts';
import type { BatchResult } from './execution/batch.ts';
import type { SettledJob } from './execution/runner.ts';
import type { DemandLimit } from './flow-control/demand-limit.ts';
import type { AnyInterceptor, HandlerContext, Layer, TaskContext } from './interceptors/interceptor.ts';
import type { HandlerResult } from './job/handler.ts';

/** @deprecated Use {@link JobCommand}. */
export type Answer = JobCommand;
/** @deprecated Use {@link HandlerResult}. */
export type Answerable<O> = HandlerResult<O>;
/** @deprecated Use {@link BatchResult}. */
export type BatchAnswer<O> = BatchResult<O>;
/** @deprecated Use {@link HandlerContext}. */
export type ContextBehind<I extends readonly AnyInterceptor[]> = HandlerContext<I>;
/** @deprecated Use {@link TaskContext}. */
export type InterceptorHost = TaskContext;
/** @deprecated Use {@link SettledJob}. */
export type JobEnd = SettledJob;
/** @deprecated Use `HandlerMissingFor`. */
export type NothingMissing<Open> = [Open] extends [never] ? [] : [{ readonly 'a handler is missing for': Open }];
/** @deprecated Use {@link JobStreamEvents}. */
export type WorkEvents = JobStreamEvents;
/** @deprecated Use {@link JobStreamSubscription}. */
export type WorkStreamSubscription = JobStreamSubscription;

/** @deprecated Use {@link JobStream}. */
export interface WorkStream extends Pick<JobStream, 'closed' | 'subscribe' | 'extendLease' | 'end' | 'cancel'> {
  /** `sendCommand` of a job stream. */
  answer(jobKey: RawJob['key'], answer: JobCommand): Promise<void>;
}

/** @deprecated Use {@link DemandLimit}. */
export interface Valve extends Omit<DemandLimit, 'resumesInMs' | 'revokesCredits'> {
  /** `resumesInMs` of a demand limit. */
  opensInMs?(): number | undefined;
  /** `revokesCredits` of a demand limit. */
  recalls?(): boolean;
}

/** What an interceptor may have in place of `demandLimit`. */
export interface DeprecatedInterceptorMembers {
  /** @deprecated Use `demandLimit`. */
  valve?(host: TaskContext): Valve;
}

/** The deprecated members of a worker's status and metrics. */
export interface DeprecatedCounts {
  /** @deprecated Use `requested`. */
  readonly asked: number;
}

/** A poll that calls back resolves with nothing. */
type Polled = Promise<readonly RawJob[] | void>;

/**
 * A transport of your own to one cluster. It needs `sendCommand`, or the deprecated `answer`. Every
 * promise rejects with a `GatewayError` only.
 */
export interface JobGateway extends Omit<WorkersGateway, 'poll' | 'sendCommand'>, Partial<Pick<WorkersGateway, 'sendCommand'>> {
  /** Requests jobs once. Calls `onJobs` for each message, and resolves when no more will come. */
  poll(request: PollRequest, limits: CallLimits, onJobs: (jobs: readonly RawJob[]) => void): Polled;
  /** @deprecated Take `onJobs`. A gateway without `sendCommand` is polled in this form, and resolves with its jobs. */
  poll(request: PollRequest, limits: CallLimits, ...none: never[]): Polled;
  /** @deprecated Use `sendCommand`. */
  answer?(jobKey: RawJob['key'], answer: JobCommand, limits: CallLimits): Promise<void>;
  /** @deprecated Use `openJobStream`. */
  openWork?(events: JobStreamEvents): Promise<WorkStream>;
}

/** @deprecated Use `atLayer`. */
export function placed<I extends AnyInterceptor>(layer: Layer, interceptor: I): I {
  return Object.assign(interceptor, { layer });
}

/** The limit that an interceptor sets for a task, under either name. */
export function demandLimitOf(interceptor: AnyInterceptor, task: TaskContext): DemandLimit | undefined {
  if (interceptor.demandLimit !== undefined) return interceptor.demandLimit(task);
  const valve = interceptor.valve?.(task);
  return valve && renamed<DemandLimit>(valve, { resumesInMs: 'opensInMs', revokesCredits: 'recalls' });
}

/** The deprecated members of an interceptor that has a demand limit, for programs that wrap it. */
export function deprecatedMembersOf(interceptor: AnyInterceptor): DeprecatedInterceptorMembers {
  const demandLimit = interceptor.demandLimit?.bind(interceptor);
  return demandLimit ? { valve: (task) => renamed<Valve>(demandLimit(task), { opensInMs: 'resumesInMs', recalls: 'revokesCredits' }) } : {};
}

/** A user's gateway as the worker calls it. Throws TypeError if it cannot send commands. */
export function workersGatewayOf(gateway: JobGateway): WorkersGateway {
  if (gateway.sendCommand !== undefined) return gateway as WorkersGateway;
  if (gateway.answer === undefined) throw new TypeError('Expected a gateway with the method sendCommand, but it has none');
  const openWork = gateway.openWork?.bind(gateway);
  return renamed<WorkersGateway>(
    gateway,
    { sendCommand: 'answer' },
    {
      async poll(request, limits, onJobs) {
        const jobs = await gateway.poll(request, limits);
        if (Array.isArray(jobs) && jobs.length > 0) onJobs(jobs);
      },
      ...(openWork && { openJobStream: async (events) => renamed<JobStream>(await openWork(events), { sendCommand: 'answer' }) }),
    },
  );
}

/**
 * A view of `target` in which each key of `names` stands for the member that it names, and `own` comes first. Methods
 * are bound, because the target may be a class with private members.
 */
export function renamed<T extends object>(target: object, names: { readonly [Name in keyof T]?: string }, own: Partial<T> = {}): T {
  return new Proxy(own as T, {
    has: (_own, name) => name in own || name in target,
    get(_own, name) {
      if (Object.hasOwn(own, name)) return own[name as keyof T];
      const member: unknown = Reflect.get(target, Object.hasOwn(names, name) ? (names[name as keyof T] ?? name) : name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
