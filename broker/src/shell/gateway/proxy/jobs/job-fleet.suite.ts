/** A proxy's jobs on simulated time. Each cluster has the real feed and the real dispatch over a partition that knows only jobs. */
import { EventEmitter } from 'node:events';
import { ActivatedJob } from '@millrace/proto/gateway';
import { partitionNumber, wireKey } from '../../../../core/protocol/key.ts';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { status } from '../../../../core/protocol/status.ts';
import { valueTypes } from '../../../../core/protocol/value-types.ts';
import { JobFeedService } from '../../../../gen/proto/millrace/fleet/v1/job_feed.ts';
import { addJobFeed } from '../../../api/fleet/job-feed.ts';
import type { ServiceHost } from '../../../api/wire/calls.ts';
import { JobDispatch } from '../../../partition/replica/jobs/job-dispatch.ts';
import type { Answer, Partition } from '../../../partition/replica/partition.ts';
import { PartitionList } from '../../../partition/replica/partition-list.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimClock } from '../../../platform/simulated/sim-clock.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../platform/simulated/sim-timers.ts';
import type { Timers } from '../../../platform/timers.ts';
import type { Channel, ChannelStream, StreamListener } from '../../fleet/channel.ts';
import type { DefinitionKeys } from '../../fleet/definition-keys.ts';
import type { ClusterView } from '../../service/context/gateway-context.ts';
import type { JobSelection } from '../../service/context/job-source.ts';
import { createGatewayContext } from '../../service/create-context.ts';
import { LongPoll } from '../../service/jobs/long-poll.ts';
import type { Refusal } from '../../service/requests/refusal.ts';
import type { ClusterHealth, ProxiedCluster } from '../clusters.ts';
import { FleetJobs } from './fleet-jobs.ts';

type Time = Pick<Parameters<typeof createGatewayContext>[0], 'timers' | 'clock'>;

/** A cluster with jobs of one type, and the line to it. */
export class JobCluster {
  readonly id: number;
  readonly channel = { stream: (_method, listener) => this.#connect(listener) } as Channel;
  readonly stopping = new AbortController();
  definitionKeys: Pick<DefinitionKeys, 'toFleet'> = { toFleet: (key) => key };
  health: ClusterHealth = 'up';
  /** One way, ms. */
  latencyMs = 1;
  /** A line that is cut loses all messages, and nobody is told. */
  isCut = false;
  customHeaders: Record<string, string> = {};
  /** Counters of the keys of jobs. */
  readonly waiting: number[] = [];
  readonly leased = new Set<number>();
  readonly seen = { messages: 0, activations: 0 };
  readonly #timers: Timers;
  readonly #dispatch: JobDispatch;
  readonly #onTheWay: (() => void)[] = [];
  #serve: (call: unknown) => void = () => undefined;
  #lastJob = 0;

  constructor(id: number, time: Time) {
    this.id = id;
    this.#timers = time.timers;
    const submit = (command: AnyCommand) =>
      new Promise<Answer>((resolve) => time.timers.schedule(1, () => resolve(this.#process(command))));
    this.#dispatch = new JobDispatch({ countWaiting: () => this.waiting.length, submit, timers: time.timers });
    const partition = { id: 1, number: partitionNumber(id, 1), submit, openJobDemand: this.#dispatch.open.bind(this.#dispatch) };
    const partitions = new PartitionList([partition as unknown as Partition]);
    const options = { ...time, cluster: { clusterId: id } as ClusterView, partitions, firstPartitionCount: 1 };
    const host = { addService: (_: unknown, { feed }: { feed(call: unknown): void }) => void (this.#serve = feed) };
    addJobFeed(host as unknown as ServiceHost, createGatewayContext(options, this.stopping.signal));
  }

  get sendsJobs(): boolean {
    return this.health === 'up';
  }

  /** The key of the definition of all its jobs. */
  get definitionKey(): bigint {
    return wireKey(partitionNumber(this.id, 1), 7);
  }

  add(count: number): void {
    for (let added = 0; added < count; added++) this.waiting.push(++this.#lastJob);
    this.#dispatch.available('work');
  }

  #process(command: AnyCommand): Answer {
    const answer = (value: object): Answer => ({
      kind: 'record',
      record: { ...command, recordType: 'EVENT', value } as AnyRecord,
      position: 1,
    });
    if (command.valueType !== 'JOB_BATCH') {
      if (this.leased.delete(command.key)) this.waiting.unshift(command.key);
      this.#dispatch.available('work');
      return answer({});
    }
    const jobKeys = this.waiting.splice(0, command.value.maxJobsToActivate);
    for (const key of jobKeys) this.leased.add(key);
    this.seen.activations += jobKeys.length;
    const job = { ...valueTypes.JOB.codec.initial, type: 'work', processDefinitionKey: 7, customHeaders: this.customHeaders, priority: 3 };
    return answer({ jobKeys, jobs: jobKeys.map(() => job), truncated: false });
  }

  #connect(listener: StreamListener<unknown>): ChannelStream<never> {
    const { feed } = JobFeedService;
    // Timers that are due together run in any order, and a line keeps the order.
    const carry = (arrive: () => void): void => {
      this.#onTheWay.push(arrive);
      this.#timers.schedule(this.latencyMs, () => {
        const first = this.#onTheWay.shift();
        if (!this.isCut) first?.();
      });
    };
    const call = Object.assign(new EventEmitter(), {
      sendHeaders: () => undefined,
      write: (response: Parameters<typeof feed.responseSerialize>[0], sent: () => void) => {
        const bytes = feed.responseSerialize(response);
        carry(() => listener.message(feed.responseDeserialize(bytes)));
        queueMicrotask(sent);
      },
      end: () => carry(() => listener.ended(undefined)),
    });
    call.on('error', () => carry(() => listener.ended({ code: status.UNAVAILABLE, problem: '', isAnswer: true, isUnwritten: false })));
    this.#serve(call);
    return {
      write: (request: Parameters<typeof feed.requestSerialize>[0]) => {
        const bytes = feed.requestSerialize(request);
        this.seen.messages++;
        carry(() => call.emit('data', feed.requestDeserialize(bytes)));
      },
      end: () => carry(() => call.emit('end')),
      cancel: () => carry(() => call.emit('cancelled')),
    } as unknown as ChannelStream<never>;
  }
}

export interface Polled {
  readonly jobs: readonly ActivatedJob[];
  readonly tookMs: number;
  readonly refusal: Refusal | undefined;
}

export interface PollOptions extends Partial<JobSelection> {
  /** Default: -1, which does not wait. */
  readonly waitMs?: number;
  /** The jobs never leave the proxy. */
  readonly isStuck?: boolean;
}

export function openJobFleet(clusterCount: number) {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const time = { timers: createSimTimers(scheduler), clock: createSimClock(scheduler), random: createSeededRandom(2) };
  const clusters = Array.from({ length: clusterCount }, (_, id) => new JobCluster(id, time));
  const options = { ...time, cluster: { clusterId: 0 } as ClusterView, partitions: new PartitionList(), firstPartitionCount: 1 };
  const base = createGatewayContext(options, new AbortController().signal);
  let changed = (): void => undefined;
  const onChange = (listener: () => void) => {
    changed = listener;
    return () => undefined;
  };
  const jobs = new FleetJobs({ ...base, clusters: { all: clusters as unknown as ProxiedCluster[], onChange } });
  const poll = (maxJobs: number, { waitMs = -1, isStuck = false, ...given }: PollOptions = {}): Promise<Polled> =>
    new Promise((resolve) => {
      const startMs = scheduler.elapsedMs();
      const got: ActivatedJob[] = [];
      const subscription = { type: 'work', worker: 'w', timeoutMs: 600_000, fetchVariables: [], tenantIds: ['<default>'], ...given };
      const caller: ConstructorParameters<typeof LongPoll>[1] = {
        waits: () => undefined,
        send: (source, batch, sent) => {
          got.push(...batch.map((job) => ActivatedJob.decode(source.bytesOf(job))));
          if (!isStuck) sent(batch);
        },
        end: (refusal) => resolve({ jobs: got, tookMs: scheduler.elapsedMs() - startMs, refusal }),
      };
      new LongPoll({ subscription, maxJobs, requestTimeout: BigInt(waitMs) }, caller, { ...base, jobSources: jobs }).start();
    });
  /** Lets time pass until a promise has its result. */
  const settle = async <T>(promise: Promise<T>): Promise<T> => {
    let isDone = false;
    void promise.finally(() => void (isDone = true));
    while (!isDone) await scheduler.runFor(1);
    return promise;
  };
  const pause = (ms: number) => new Promise<void>((resolve) => void time.timers.schedule(ms, resolve));
  const join = (): JobCluster => {
    const cluster = new JobCluster(clusters.length, time);
    clusters.push(cluster);
    changed();
    return cluster;
  };
  const cluster = (id: number): JobCluster => {
    const found = clusters.at(id);
    if (found === undefined) throw new Error(`Expected a cluster, but there is no number ${id}`);
    return found;
  };
  /** A source that has the jobs of this cluster alone. */
  const jobsOf = (one: JobCluster) =>
    new FleetJobs({ ...base, clusters: { all: [one as unknown as ProxiedCluster], onChange: () => () => undefined } });
  return { ...time, jobs, jobsOf, cluster, join, poll, settle, pause, changed: () => changed(), run: (ms: number) => scheduler.runFor(ms) };
}
