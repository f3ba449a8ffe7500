/** Deprecated names of @millrace/worker/testing, as thin forms of what replaces them. */

import type { CallLimits, JobCommand, PollRequest, RawJob, Status } from '../connection/gateway.ts';
import { type JobGateway, renamed, type WorkStream } from '../deprecated.ts';
import type { Timing } from '../time/timing.ts';
import type { ElementHistory, IncidentHistory, MessageHistory } from './broker/instance-history.ts';
import type { TestDuration } from './broker/test-duration.ts';
import type { RpcBehavior } from './fault-gateway/script.ts';
import {
  type MemoryGateway as CurrentGateway,
  type MemoryGatewayOptions as CurrentOptions,
  createMemoryGateway as createCurrentGateway,
  type GatewayPart,
} from './memory-gateway.ts';

/** @deprecated Use {@link RpcBehavior}. */
export type Behaviour = RpcBehavior;
/** @deprecated Use {@link ElementHistory}. */
export type ElementLife = ElementHistory;
/** @deprecated Use {@link IncidentHistory}. */
export type IncidentLife = IncidentHistory;
/** @deprecated Use {@link MessageHistory}. */
export type MessageLife = MessageHistory;
/** @deprecated Use {@link TestDuration}. */
export type Span = TestDuration;

/** What a gateway in memory offers. */
export interface MemoryGatewayOptions extends CurrentOptions {
  /** @deprecated Use `jobStream`. */
  readonly work?: boolean;
  /** @deprecated Use `jobStreamDelayMs`. */
  readonly workMs?: number;
}

/** A gateway in memory, with faults on demand. */
export interface MemoryGateway extends Omit<CurrentGateway, 'opens'>, Pick<JobGateway, 'openWork'> {
  /** Requests jobs once, and calls `onJobs` if there are any. */
  poll(request: PollRequest, limits: CallLimits, onJobs: (jobs: readonly RawJob[]) => void): Promise<void>;
  /** @deprecated Pass `onJobs`. */
  poll(request: PollRequest, limits: CallLimits): Promise<readonly RawJob[]>;
  /** Makes a part fail with this status, hang, or work again. `work` and `answer` are deprecated for `job-stream` and `command`. */
  fault(part: GatewayPart | 'work' | 'answer', status: Status | 'hang' | undefined): void;
  /** When each stream was opened. With the deprecated option `work`, the job stream has that name. */
  readonly opens: readonly { readonly atMs: number; readonly part: CurrentGateway['opens'][number]['part'] | 'work' }[];
  /** @deprecated Use `sendCommand`. */
  answer(jobKey: RawJob['key'], answer: JobCommand, limits: CallLimits): Promise<void>;
  /** @deprecated Use `commands`. */
  readonly answers: readonly { readonly jobKey: string; readonly answer: JobCommand; readonly atMs: number; readonly taken: boolean }[];
}

/** Opens a gateway without jobs. */
export function createMemoryGateway(timing: Timing, { work, workMs, ...options }: MemoryGatewayOptions = {}): MemoryGateway {
  const gateway = createCurrentGateway(timing, {
    ...(work === undefined ? {} : { jobStream: work }),
    ...(workMs === undefined ? {} : { jobStreamDelayMs: workMs }),
    ...options,
  });
  const openJobStream = gateway.openJobStream?.bind(gateway);
  // Only these members are copied by `{ ...gateway }`. So a copy that replaces `answer` or `sendCommand` has its way.
  const own: Partial<MemoryGateway> = {
    poll: (async (request: PollRequest, limits: CallLimits, onJobs?: (jobs: readonly RawJob[]) => void) => {
      const jobs: RawJob[] = [];
      await gateway.poll(request, limits, onJobs ?? ((some) => void jobs.push(...some)));
      return onJobs ? undefined : jobs;
    }) as MemoryGateway['poll'],
    fault: (part, status) => gateway.fault(part === 'work' ? 'job-stream' : part === 'answer' ? 'command' : part, status),
    answer: gateway.sendCommand.bind(gateway),
    openPush: gateway.openPush.bind(gateway),
    extendLease: gateway.extendLease.bind(gateway),
    close: gateway.close.bind(gateway),
    ...(options.steps && gateway.writeJournal && { writeJournal: gateway.writeJournal.bind(gateway) }),
    ...(options.steps && gateway.readOutcomes && { readOutcomes: gateway.readOutcomes.bind(gateway) }),
    ...(openJobStream && {
      openJobStream,
      openWork: async (events) => renamed<WorkStream>(await openJobStream(events), { answer: 'sendCommand' }),
    }),
    get answers() {
      return gateway.commands.map(({ command, ...rest }) => ({ ...rest, answer: command }));
    },
    get opens() {
      if (work === undefined) return gateway.opens;
      return gateway.opens.map(({ atMs, part }) => ({ atMs, part: part === 'job-stream' ? ('work' as const) : part }));
    },
  };
  return renamed<MemoryGateway>(gateway, {}, own);
}
