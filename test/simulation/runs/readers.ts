/** Handlers that emit, and readers that reconnect at any event. Each reader must get all confirmed output, once and in order. */
import { type ActivatedJob, CompleteJobRequest, FailJobRequest, GatewayService } from '@millrace/proto/gateway';
import { EnqueueJobRequest, JobsService } from '@millrace/proto/v1/jobs';
import { EmitOutputRequest, ProgressService } from '@millrace/proto/v1/progress';
import { FollowRunRequest, type RunEvent, RunEventKind, RunsService } from '@millrace/proto/v1/runs';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import type { CallFailure } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import type { Part } from '../world/world.ts';
import { type Client, PASSING, REPEAT_MS } from './client.ts';

const TYPE = 'emitter';
const RUNS = 3;
const ATTEMPTS = 3;
/** The calls of one lease, and the outputs of one call. */
const CALLS = 6;
const BATCH_MAX = 3;
/** Virtual milliseconds. */
const LEASE_MS = 15_000n;
/** Between two attempts. Only a run without a lease moves. */
const BACKOFF_MS = 10_000n;
const POLL_MS = 2_000n;
const PAUSE_MS_MAX = 1_000;
/** A client finds out by pings that a connection is dead. */
const SILENCE_MS_MAX = 30_000;
/** One in so many calls is repeated, and after one in so many events the reader reconnects. */
const EVERY = 5;

interface Followed {
  /** By the number of a lease: how many of its outputs were confirmed. */
  readonly confirmed: Map<number, number>;
  /** Of a reader from the start, and of one after the end. */
  seen?: readonly (readonly RunEvent[])[];
}

export class Readers implements Part {
  readonly #client: Client;
  readonly #runs: readonly Followed[] = Array.from({ length: RUNS }, () => ({ confirmed: new Map() }));
  #leases = 0;

  constructor(client: Client) {
    this.#client = client;
  }

  begin(): void {
    this.#client.spawn(this.#work());
    for (const [index, run] of this.#runs.entries()) this.#client.spawn(this.#follow(run, index));
  }

  async check(): Promise<string> {
    await this.#client.world.retry(() => (this.#runs.every(({ seen }) => seen) ? undefined : 'reader stops: a stream has not ended'));
    for (const { confirmed, seen: [live = [], late = []] = [] } of this.#runs) {
      const counts = new Map<number, number>();
      for (const [at, { data, execution }] of live.entries()) {
        const { lease, n } = JSON.parse(data) as { lease: number; n: number };
        const rise = (execution ?? 0) - (live[at - 1]?.execution ?? 0);
        if (n !== (counts.get(lease) ?? 0) || rise !== Number(n === 0)) throw new Error(`wrong output: ${data} in execution ${execution}`);
        counts.set(lease, n + 1);
      }
      for (const [lease, count] of confirmed)
        if ((counts.get(lease) ?? 0) < count) throw new Error(`wrong output: ${counts.get(lease)} of ${count} of lease ${lease}`);
      if (live.map(({ data }) => data).join() !== late.map(({ data }) => data).join()) throw new Error('wrong output: two readers differ');
    }
    return this.#runs.map(({ seen }) => seen?.[0]?.length).join();
  }

  async #work(): Promise<void> {
    const client = this.#client;
    const request = { type: TYPE, timeout: LEASE_MS, maxJobsToActivate: RUNS, requestTimeout: POLL_MS, withLease: true };
    while (!this.#runs.every(({ seen }) => seen)) {
      await client.poll(request, (jobs) => client.spawn(Promise.all(jobs.map((job) => this.#handle(job)))));
      await client.pause(REPEAT_MS);
    }
  }

  async #handle({ key: jobKey, jobLeaseToken: leaseToken = '', variables }: ActivatedJob): Promise<void> {
    const [client, lease] = [this.#client, ++this.#leases];
    const { random } = client.world;
    const { confirmed } = this.#runs[(JSON.parse(variables) as { index: number }).index] as Followed;
    for (let [call, offset] = [0, 0]; call < CALLS; call++) {
      const data = Array.from({ length: 1 + random.integer(BATCH_MAX) }, (_, at) => JSON.stringify({ lease, n: offset + at }));
      const request = EmitOutputRequest.fromPartial({ jobKey, leaseToken, offset, outputs: data.map((one) => ({ name: 'n', data: one })) });
      for (let isDone = false; !isDone; await client.pause(random.integer(PAUSE_MS_MAX))) {
        const result = await client.call(ProgressService.emitOutput, request);
        if (!isProblem<CallFailure>(result)) isDone = confirmed.set(lease, offset + data.length) && random.integer(EVERY) > 0;
        else if (result.code === status.NOT_FOUND) return;
        else if (!PASSING.has(result.code)) throw new Error(`refused: ${result.problem}`);
      }
      offset += data.length;
    }
    const job = { jobKey, jobLeaseToken: leaseToken };
    if (confirmed.size >= ATTEMPTS) await client.call(GatewayService.completeJob, CompleteJobRequest.fromPartial(job));
    else await client.call(GatewayService.failJob, FailJobRequest.fromPartial({ ...job, retries: 9, retryBackOff: BACKOFF_MS }));
  }

  async #follow(run: Followed, index: number): Promise<void> {
    const job = { type: TYPE, variables: JSON.stringify({ index }), id: `emitter-${index}`, requestId: `emitter-${index}` };
    const { processInstanceKey: key } = await this.#client.insist(JobsService.enqueueJob, EnqueueJobRequest.fromPartial(job));
    run.seen = [await this.#read(key), await this.#read(key)];
  }

  /** Resolves with the output. */
  async #read(key: bigint): Promise<readonly RunEvent[]> {
    const client = this.#client;
    const events: RunEvent[] = [];
    const take = (event: RunEvent): boolean => events.push(event) > 0 && client.world.random.integer(EVERY) > 0;
    for (; ; await client.pause(client.world.random.integer(REPEAT_MS))) {
      const request = FollowRunRequest.fromPartial({ ref: { key }, after: events.at(-1)?.cursor ?? '' });
      const failure = await client.read(RunsService.followRun, request, SILENCE_MS_MAX, (response) => response.events.every(take));
      if (failure === undefined) break;
      if (failure.code === status.OUT_OF_RANGE) throw new Error(`wrong output: a part of that of ${key} is missing`);
      if (!PASSING.has(failure.code)) throw new Error(`refused: following ${key}: ${failure.problem}`);
      client.world.mark('reconnections');
    }
    if (events.at(-1)?.data !== '{"hasEnded":true}') throw new Error(`wrong output: the stream of ${key} ends with ${events.at(-1)?.name}`);
    return events.filter(({ kind }) => kind === RunEventKind.RUN_EVENT_KIND_OUTPUT);
  }
}
