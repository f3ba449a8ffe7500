/**
 * The clients and workers of a simulated cluster. They call the handlers of the gateways and know only what these
 * answer. They remember it, and note what must not happen.
 */
import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { status } from '@grpc/grpc-js';
import {
  ActivatedJob,
  ActivateJobsRequest,
  ActivateJobsResponse,
  CompleteJobRequest,
  CreateProcessInstanceRequest,
  CreateProcessInstanceWithResultRequest,
  DeployResourceRequest,
  PublishMessageRequest,
  StreamActivatedJobsRequest,
} from '@millrace/proto/gateway';
import { partitionOfKey } from '../../../broker/src/core/protocol/key.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { activateJobs } from '../../../broker/src/shell/api/zeebe/rpc/activate-jobs.ts';
import { streamActivatedJobs } from '../../../broker/src/shell/api/zeebe/rpc/stream-activated-jobs.ts';
import { completeJob } from '../../../broker/src/shell/gateway/service/commands/complete-job.ts';
import { createProcessInstance } from '../../../broker/src/shell/gateway/service/commands/create-process-instance.ts';
import { createProcessInstanceWithResult } from '../../../broker/src/shell/gateway/service/commands/create-process-instance-with-result.ts';
import { deployResource } from '../../../broker/src/shell/gateway/service/commands/deploy-resource.ts';
import { publishMessage } from '../../../broker/src/shell/gateway/service/commands/publish-message.ts';
import type { CommandRpc } from '../../../broker/src/shell/gateway/service/context/command-rpc.ts';
import type { GatewayContext } from '../../../broker/src/shell/gateway/service/context/gateway-context.ts';
import { type Refusal, refuse } from '../../../broker/src/shell/gateway/service/requests/refusal.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { type Outcome, Promises, type SeenJob } from '../../faults/durability/promises.ts';
import { LEADER_AHEAD, LEASE_LOST } from './exemptions.ts';
import type { Faults } from './faults.ts';
import type { SimBrokers } from './sim-brokers.ts';
import { SimCall } from './sim-call.ts';
import type { Part, World } from './world.ts';

/** The name of the invariant of this workload. */
export const CONFIRMED_WORK = 'confirmed work stays';
/** Time for which a worker gets a job, in milliseconds. */
export const LEASE_MS = 5_000;
/** The lease begins when the leader gives the job away. The job arrives at most so much later, in milliseconds. */
const ARRIVAL_MS_MAX = 1_000;
/** After a disconnection, members may take each other for dead for so long, in milliseconds. */
const RECONNECT_MS_MAX = 5_000;
const MESSAGE_LIFE_MS = 600_000n;
const JOB_TYPE = 'work';
/** Most jobs that a poll asks for. */
const POLLED_JOBS = 4;
/** How long polls wait for a job, in milliseconds. Negative: only until it is known that there is none. */
const POLL_WAITS_MS = [-1, 200, 2_000];
/** The same for the poll that looks for all jobs. Those that an earlier poll could not take come back meanwhile. */
const JUDGE_WAIT_MS = 1_000n;
/** Longest time until a worker closes its stream, in milliseconds. */
const STREAM_MS_MAX = 3_000;
/** How many of the workers die while they get jobs, and how many completions are sent twice. */
const DEATH_SHARE = 0.1;
const REPEATED_SHARE = 0.05;

/** One of so many instances without a message is created by a call that awaits its result. */
const AWAITED_EVERY = 3;
/** Such a call waits longer than a seed takes, in milliseconds. */
const RESULT_MS_MAX = 600_000n;
const RESULT = '{"result":1}';

/** After these, a client does not know whether its command took effect. */
const UNKNOWN: ReadonlySet<number> = new Set([status.UNAVAILABLE, status.DEADLINE_EXCEEDED]);

/** The result of a call, or why there is none. Undefined: the gateway has died. */
export type Result<Response> = Response | Refusal | undefined;

export function outcomeOf(result: Result<object>): Outcome {
  if (result === undefined) return 'unknown';
  if (!isProblem(result)) return 'acknowledged';
  return UNKNOWN.has((result as Refusal).code) ? 'unknown' : 'refused';
}

/** The gateway that has given a job away, and when it arrived. Only its death frees the job within the lease. */
interface Lease {
  readonly member: number;
  readonly gateway: GatewayContext;
  readonly fromMs: number;
  readonly leader: Replica | undefined;
}

interface Replica {
  readonly leads: boolean;
  readonly term: number;
  /** The system time of its broker minus the virtual time. */
  readonly clockMs: number;
}

export class SimClients implements Part {
  /** What was answered. */
  readonly promises = new Promises();
  /** What was seen and must not happen. */
  readonly faults: string[] = [];
  /** Labels of instances whose message is not known to be published. */
  readonly unpublished = new Set<number>();
  /** Labels of instances whose message is being published. */
  readonly publishing = new Set<number>();
  /** Labels of instances whose result a call awaits. */
  readonly awaited = new Set<number>();
  readonly #cluster: SimBrokers;
  readonly #random: Random;
  readonly #world: World<SimBrokers>;
  readonly #faults: Faults;
  readonly #callsOfStep: () => number;
  readonly #held: SeenJob[] = [];
  readonly #leases = new Map<string, Lease>();
  /** By partition: its leader when a job last arrived. A job may arrive after its leader has stepped down. */
  readonly #leaders = new Map<number, Replica | undefined>();
  readonly #labels = new Map<string, number>();
  /** Keys of jobs whose completion was acknowledged. */
  readonly #completed = new Set<string>();
  #label = 0;
  #deployments = 0;

  /** `callsOfStep` draws how many clients and workers act in a step. */
  constructor(world: World<SimBrokers>, faults: Faults, callsOfStep: () => number) {
    this.#world = world;
    this.#cluster = world.cluster;
    this.#random = world.random;
    this.#faults = faults;
    this.#callsOfStep = callsOfStep;
  }

  act(): void {
    for (let count = this.#callsOfStep(); count > 0; count--) this.call();
  }

  watch(): void {
    if (this.faults.length > 0) throw new Error(`${CONFIRMED_WORK}: ${this.faults[0]}`);
  }

  heal(): void {
    this.#world.mark('acknowledged', this.promises.acknowledged);
  }

  /** Does what one client or worker would do next. */
  call(): void {
    const draw = this.#random.integer(20);
    const job = this.#held.shift();
    const [label] = this.unpublished;
    if (draw < 4) void this.#create('service-task');
    else if (draw < 8) void this.#create('message-then-task');
    else if (draw < 11 && label !== undefined) void this.publish(label);
    else if (draw < 18 && job !== undefined) this.#completeOnceOrTwice(job);
    else if (draw < 19) void this.#stream();
    else void this.#poll();
  }

  /** Deploys new versions of both processes. */
  deploy(): Promise<Result<object>> {
    const number = ++this.#deployments;
    const resources = ['models/service-task.bpmn', 'faults/message-then-task.bpmn'].map((name) => {
      const model = readFileSync(new URL(`../../${name}`, import.meta.url), 'utf8');
      return { name, content: Buffer.from(`${model}<!-- ${number} -->`) };
    });
    return this.#call(deployResource, DeployResourceRequest.fromPartial({ resources }));
  }

  /** Publishes the message of an instance. A repeated one has the same id, so it counts once. */
  async publish(label: number): Promise<Outcome> {
    this.unpublished.delete(label);
    this.publishing.add(label);
    const [correlationKey, messageId] = [String(label), String(label)];
    const request = PublishMessageRequest.fromPartial({ name: 'paid', correlationKey, messageId, timeToLive: MESSAGE_LIFE_MS });
    const result = await this.#call(publishMessage, request);
    this.publishing.delete(label);
    const isThere = isProblem(result) && result.code === status.ALREADY_EXISTS;
    const outcome = isThere ? 'acknowledged' : outcomeOf(result);
    if (outcome !== 'acknowledged') this.unpublished.add(label);
    return outcome;
  }

  createLarge(payload: string): Promise<Result<{ readonly processInstanceKey: bigint }>> {
    return this.#create('service-task', payload);
  }

  publishForNobody(payload: string, lifeMs: number): Promise<Result<{ readonly key: bigint }>> {
    const message = { name: 'unawaited', correlationKey: String(++this.#label), variables: JSON.stringify({ payload }) };
    return this.#call(publishMessage, PublishMessageRequest.fromPartial({ ...message, timeToLive: BigInt(lifeMs) }));
  }

  async complete(job: SeenJob): Promise<Outcome> {
    this.promises.completing(job);
    const request = CompleteJobRequest.fromPartial({ jobKey: BigInt(job.key), variables: RESULT });
    const outcome = outcomeOf(await this.#call(completeJob, request));
    this.promises.completed(job, outcome);
    if (outcome !== 'acknowledged') return outcome;
    this.#leases.delete(job.key);
    if (this.#completed.has(job.key)) this.faults.push(`job ${job.key} of instance ${job.label} was completed twice`);
    this.#completed.add(job.key);
    return outcome;
  }

  /** Asks for all jobs that nobody has, for a long time. */
  async openJobs(): Promise<readonly SeenJob[]> {
    const member = this.#anyMember();
    const gateway = member === undefined ? undefined : this.#cluster.gateway(member);
    if (gateway === undefined) throw new Error('Expected a gateway in a healed cluster, but there is none');
    const jobs: SeenJob[] = [];
    const call = new SimCall(
      ActivateJobsRequest.fromPartial({
        type: JOB_TYPE,
        worker: 'judge',
        timeout: BigInt(LEASE_MS * 20),
        maxJobsToActivate: 500,
        requestTimeout: JUDGE_WAIT_MS,
      }),
      (message) => jobs.push(...ActivateJobsResponse.decode(message).jobs.map(seenJob)),
    );
    activateJobs(gateway)(call);
    const failure = await call.ended;
    if (failure !== undefined) throw new Error(`A healed cluster gives no jobs: ${failure.details}`);
    return jobs;
  }

  async #create(bpmnProcessId: string, payload?: string): Promise<Result<{ readonly processInstanceKey: bigint }>> {
    const label = ++this.#label;
    if (bpmnProcessId === 'message-then-task') this.unpublished.add(label);
    this.promises.creating(label, 1);
    const variables = JSON.stringify({ label, orderId: String(label), payload });
    const request = CreateProcessInstanceRequest.fromPartial({ bpmnProcessId, version: -1, variables });
    const isAwaited = bpmnProcessId === 'service-task' && payload === undefined && label % AWAITED_EVERY === 0;
    const result = await (isAwaited ? this.#awaitResult(label, request) : this.#call(createProcessInstance, request));
    if (isProblem(result) && result.code === status.NOT_FOUND)
      this.faults.push(`a partition has no process ${bpmnProcessId}: ${result.problem}`);
    const key = result !== undefined && !isProblem(result) ? String(result.processInstanceKey) : '';
    const other = this.#labels.get(key);
    if (key !== '' && other !== undefined) this.faults.push(`the instances ${other} and ${label} both have the key ${key}`);
    this.#labels.set(key, label);
    this.promises.created(label, outcomeOf(result), key);
    return result;
  }

  /** The answer comes when the instance has ended, perhaps from another leader than the first one. */
  async #awaitResult(label: number, request: CreateProcessInstanceRequest): Promise<Result<{ readonly processInstanceKey: bigint }>> {
    this.awaited.add(label);
    const awaiting = CreateProcessInstanceWithResultRequest.fromPartial({ request, requestTimeout: RESULT_MS_MAX });
    const result = await this.#call(createProcessInstanceWithResult, awaiting);
    this.awaited.delete(label);
    if (result === undefined || isProblem(result)) return result;
    const expected = { ...(JSON.parse(request.variables) as object), ...(JSON.parse(RESULT) as object) };
    if (!isDeepStrictEqual(JSON.parse(result.variables), expected))
      this.faults.push(`the result of instance ${label} is ${result.variables}`);
    return result;
  }

  #completeOnceOrTwice(job: SeenJob): void {
    void this.complete(job);
    if (this.#random.fraction() < REPEATED_SHARE) void this.complete(job);
  }

  async #poll(): Promise<void> {
    const wait = POLL_WAITS_MS[this.#random.integer(POLL_WAITS_MS.length)] ?? 0;
    const common = { type: JOB_TYPE, worker: 'w', timeout: BigInt(LEASE_MS) };
    const request = ActivateJobsRequest.fromPartial({ ...common, maxJobsToActivate: POLLED_JOBS, requestTimeout: BigInt(wait) });
    await this.#work(activateJobs, request, (message) => ActivateJobsResponse.decode(message).jobs);
  }

  async #stream(): Promise<void> {
    const request = StreamActivatedJobsRequest.fromPartial({ type: JOB_TYPE, worker: 'w', timeout: BigInt(LEASE_MS) });
    await this.#work(streamActivatedJobs, request, (message) => [ActivatedJob.decode(message)]);
  }

  /** Runs a call that gets jobs. The worker ends it after some time, and may die before. */
  async #work<Request>(
    handler: (context: GatewayContext) => (call: SimCall<Request>) => void,
    request: Request,
    jobsOf: (message: Buffer) => readonly ActivatedJob[],
  ): Promise<void> {
    const member = this.#anyMember();
    const gateway = member === undefined ? undefined : this.#cluster.gateway(member);
    if (member === undefined || gateway === undefined) return;
    this.#world.mark('commands');
    const call = new SimCall(request, (message) => {
      // The promises of a gateway that was killed go on, and reach nobody.
      if (this.#cluster.gateway(member) !== gateway) return;
      for (const job of jobsOf(message)) this.#received(seenJob(job), member, gateway);
    });
    const { scheduler } = this.#cluster;
    const endMs = scheduler.elapsedMs() + this.#random.integer(STREAM_MS_MAX);
    if (this.#random.fraction() < DEATH_SHARE) scheduler.at(endMs - this.#random.integer(100), () => call.lose());
    scheduler.at(endMs, () => this.#cluster.gateway(member) === gateway && call.cancel());
    handler(gateway)(call);
    await call.ended;
  }

  #received(job: SeenJob, member: number, gateway: GatewayContext): void {
    const { nowMs } = this.#world;
    const lease = this.#leases.get(job.key);
    const id = partitionOfKey(BigInt(job.key));
    const replicas = this.#replicasOf(id);
    const leader = replicas.find(({ leads }) => leads) ?? this.#leaders.get(id);
    this.#leaders.set(id, leader);
    this.#leases.set(job.key, { member, gateway, fromMs: nowMs, leader });
    this.#held.push(job);
    const earlyMs = lease === undefined ? 0 : lease.fromMs + LEASE_MS - ARRIVAL_MS_MAX - nowMs;
    if (lease === undefined || earlyMs <= 0 || this.#cluster.gateway(lease.member) !== lease.gateway) return;
    const call = `job ${job.key} of instance ${job.label} went to a second worker ${Math.round(earlyMs)} ms too early`;
    const spans = this.#faults.disconnections.map(({ fromMs, untilMs }) => ({ fromMs, untilMs: untilMs + RECONNECT_MS_MAX }));
    if (this.#world.exempts(LEASE_LOST, call, nowMs, spans)) return;
    // Later leaders continue from the records of the one that was ahead.
    const aheadMs =
      lease.leader && leader && leader.term > lease.leader.term
        ? Math.max(...replicas.map(({ clockMs }) => clockMs)) - lease.leader.clockMs
        : 0;
    const endMs = nowMs + earlyMs;
    if (!this.#world.exempts(LEADER_AHEAD, call, nowMs, [{ fromMs: endMs - aheadMs, untilMs: endMs }])) this.faults.push(call);
  }

  #replicasOf(id: number): readonly Replica[] {
    return this.#cluster.nodes.flatMap((node) => {
      const [replica, process] = [this.#cluster.replicas(node).find((one) => one.id === id), this.#cluster.process(node)];
      if (replica === undefined || process === undefined) return [];
      const { role, term } = replica.status();
      return { leads: role === 'leader', term, clockMs: process.platform.clock.nowMs() - this.#world.nowMs };
    });
  }

  /** Makes a call at any gateway that is ready. */
  #call<Request, Response extends object>(rpc: CommandRpc<Request, Response>, request: Request): Promise<Result<Response>> {
    const member = this.#anyMember();
    const gateway = member === undefined ? undefined : this.#cluster.gateway(member);
    if (member === undefined || gateway === undefined) return Promise.resolve(refuse(status.RESOURCE_EXHAUSTED, 'no gateway is ready'));
    this.#world.mark('commands');
    return new Promise((resolve) => {
      const forget = this.#cluster.onDeath(member, () => resolve(undefined));
      gateway.submit(rpc, request, {
        answer: (result) => {
          forget();
          resolve(result);
        },
      });
    });
  }

  #anyMember(): number | undefined {
    return this.#world.anyOf(this.#cluster.ready);
  }
}

function seenJob({ key, processInstanceKey, variables }: ActivatedJob): SeenJob {
  return { key: String(key), instanceKey: String(processInstanceKey), label: Number(JSON.parse(variables).label) };
}
