/** How the workloads call the public contract, wait, and tell what they see. */
import { type ActivatedJob, ActivateJobsRequest, GatewayService } from '@millrace/proto/gateway';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import type { CallFailure, Channel, ChannelMethod } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import { SIM_EPOCH_MS } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import type { World } from '../world/world.ts';

/** Virtual milliseconds. */
const CALL_MS_MAX = 20_000;
export const REPEAT_MS = 300;
const LEASE_MS = 3_000n;
const POLL_MS = 2_000n;
const POLLED_JOBS = 20;
/** A client repeats a call after these. */
export const PASSING: ReadonlySet<number> = new Set([status.UNAVAILABLE, status.DEADLINE_EXCEEDED, status.RESOURCE_EXHAUSTED]);
const NO_GATEWAY: CallFailure = { code: status.UNAVAILABLE, problem: 'no gateway is ready', isUnwritten: true, isAnswer: false };

export class Client {
  readonly world: World;
  readonly #anyChannel: () => Channel | undefined;

  constructor(world: World, anyChannel: () => Channel | undefined) {
    this.world = world;
    this.#anyChannel = anyChannel;
  }

  /** Since 1970. */
  get nowMs(): number {
    return SIM_EPOCH_MS + Math.floor(this.world.nowMs);
  }

  async call<Request, Response>(method: ChannelMethod<Request, Response>, request: Request): Promise<Response | CallFailure> {
    const result = await this.#anyChannel()?.call(method, request, { timeoutMs: CALL_MS_MAX });
    if (isProblem<CallFailure>(result)) this.tell(`${method.path}: ${result.problem}`);
    return result ?? NO_GATEWAY;
  }

  /** Repeats a call until it is confirmed. The waits of the world limit that. `taken` is returned for ALREADY_EXISTS. */
  async insist<Request, Response, Taken = never>(
    method: ChannelMethod<Request, Response>,
    request: Request,
    taken?: Taken,
  ): Promise<Response | Taken> {
    for (; ; await this.pause(REPEAT_MS)) {
      const result = await this.call(method, request);
      if (!isProblem<CallFailure>(result)) return result;
      if (result.code === status.ALREADY_EXISTS && taken !== undefined) return taken;
      if (!PASSING.has(result.code)) throw new Error(`refused: ${method.path}: ${result.problem}`);
    }
  }

  /** Resolves at the end of the poll. */
  poll(request: Partial<ActivateJobsRequest>, received: (jobs: readonly ActivatedJob[], channel: Channel) => void): Promise<unknown> {
    return new Promise((ended) => {
      const channel = this.#anyChannel();
      if (channel === undefined) return ended(undefined);
      const stream = channel.stream(GatewayService.activateJobs, { message: ({ jobs }) => received(jobs, channel), ended });
      stream.write(ActivateJobsRequest.fromPartial(request));
      stream.end();
    });
  }

  /** Reads a stream until `take` returns false, or for `timeoutMs`. Resolves with undefined if the server has ended it. */
  read<Request, Response>(
    method: ChannelMethod<Request, Response>,
    request: Request,
    timeoutMs: number,
    take: (response: Response) => boolean,
  ): Promise<CallFailure | undefined> {
    return new Promise((ended) => {
      const message = (response: Response): void => {
        if (take(response)) return;
        stream?.cancel();
        ended(NO_GATEWAY);
      };
      const stream = this.#anyChannel()?.stream(method, { message, ended }, { timeoutMs });
      if (stream === undefined) return ended(NO_GATEWAY);
      stream.write(request);
      stream.end();
    });
  }

  /** A worker that never stops. */
  async work(type: string, handle: (job: ActivatedJob) => Promise<void>): Promise<void> {
    const request = { type, timeout: LEASE_MS, maxJobsToActivate: POLLED_JOBS, requestTimeout: POLL_MS };
    for (;;) {
      await this.poll(request, (jobs) => this.spawn(Promise.all(jobs.map(handle))));
      await this.pause(this.world.random.integer(REPEAT_MS));
    }
  }

  pause(forMs: number): Promise<void> {
    return new Promise((resolve) => void this.world.cluster.scheduler.at(this.world.nowMs + forMs, resolve));
  }

  spawn(work: Promise<unknown>): void {
    work.catch((error: Error) => this.world.fail(error));
  }

  tell(text: string): void {
    this.world.cluster.story.push(`${Math.round(this.world.nowMs)} client: ${text}`);
  }
}
