/**
 * Operators suspend and resume instances, processes and a job type at random, while brokers have faults, instances are
 * paged out and partitions are added. Nothing moves while it is suspended, no message or signal is lost, and after the last
 * resume all comes to its end.
 */

import * as gateway from '@millrace/proto/gateway';
import { Engine } from '../../../broker/src/core/engine/engine.ts';
import { Suspensions } from '../../../broker/src/core/engine/state/suspensions.ts';
import type { Step } from '../../../broker/src/core/engine/step.ts';
import { HELD_EVENTS_MAX } from '../../../broker/src/core/engine/suspension/holding.ts';
import { wireKey } from '../../../broker/src/core/protocol/key.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import { activateJobs } from '../../../broker/src/shell/api/zeebe/rpc/activate-jobs.ts';
import type { CommandRpc } from '../../../broker/src/shell/gateway/service/command-rpc.ts';
import { broadcastSignal } from '../../../broker/src/shell/gateway/service/commands/broadcast-signal.ts';
import { cancelProcessInstance } from '../../../broker/src/shell/gateway/service/commands/cancel-process-instance.ts';
import { completeJob } from '../../../broker/src/shell/gateway/service/commands/complete-job.ts';
import { createProcessInstance } from '../../../broker/src/shell/gateway/service/commands/create-process-instance.ts';
import { deployResource } from '../../../broker/src/shell/gateway/service/commands/deploy-resource.ts';
import { publishMessage } from '../../../broker/src/shell/gateway/service/commands/publish-message.ts';
import * as control from '../../../broker/src/shell/gateway/service/commands/suspension-commands.ts';
import type { GatewayContext } from '../../../broker/src/shell/gateway/service/gateway-context.ts';
import type { Refusal } from '../../../broker/src/shell/gateway/service/refusal.ts';
import { createSeededRandom, type Random } from '../../../broker/src/shell/platform/random.ts';
import { failureOf } from '../broken-promise.ts';
import { drawKnobs, Faults } from '../brokers/faults.ts';
import { SimBrokers } from '../brokers/sim-brokers.ts';
import { SimCall } from '../brokers/sim-call.ts';
import { withMember } from '../planted-member.ts';
import type { Outcome } from '../simulation.ts';
import { SuspensionChecker } from './checker.ts';
import { MODEL } from './model.ts';

/** Virtual times, in milliseconds: with faults, between two calls at most, of a lease, and of a round in the healed cluster. */
const FAULTS_MS = 1_000;
const STEP_MS_MAX = 30;
const LEASE_MS = 500n;
const ROUND_MS = 250;
/** More than the longest pause between two repeats of a request to another partition. */
const ROUNDS_MAX = 160;
/** In every second seed, so many held events count as a full queue. */
const SMALL_QUEUE = 2;
const PROCESSES = ['order', 'shipping'] as const;

/** What a run has shown. */
export interface SuspensionsOutcome extends Outcome {
  readonly held: number;
  readonly crashes: number;
}

/** Runs a cluster with the calls and faults that a seed draws. */
export function runSeed(seed: number): Promise<SuspensionsOutcome> {
  const world = new World(seed);
  const { process: sound } = Engine.prototype;
  function process(this: Engine, command: AnyRecord): Step {
    const step = sound.call(this, command);
    if (step.missing === undefined) world.processed(this.config.partitionId, command.position, step);
    return step;
  }
  const { countEventsOf: count } = Suspensions.prototype;
  function countEventsOf(this: Suspensions, instanceKey: number): number {
    return count.call(this, instanceKey) * (seed % 2 === 0 ? HELD_EVENTS_MAX / SMALL_QUEUE : 1);
  }
  return withMember([Suspensions.prototype, 'countEventsOf', { value: countEventsOf, configurable: true }], () =>
    withMember([Engine.prototype, 'process', { value: process, configurable: true }], () => world.run()),
  );
}

class World {
  readonly #random: Random;
  readonly #cluster: SimBrokers;
  readonly #faults: Faults;
  readonly #addsPartition: boolean;
  readonly #partitions = new Map<number, { readonly checker: SuspensionChecker; position: number }>();
  readonly #jobs: bigint[] = [];
  #failure = '';
  #count = 0;
  #orders = 0;
  #held = 0;

  constructor(seed: number) {
    this.#random = createSeededRandom(seed);
    const knobs = { ...drawKnobs(this.#random), brokers: 3, gateways: 0, losesDisk: false };
    const size = { brokers: 3, gateways: 0, partitions: 2, replicationFactor: 3 };
    this.#cluster = new SimBrokers(this.#random.uint32(), { ...size, syncMs: () => 1, areClocksWrong: false });
    this.#faults = new Faults(this.#cluster, this.#random, knobs, () => undefined);
    this.#addsPartition = knobs.added > 1;
  }

  /** Only committed commands are processed, so a new leader that repeats one has the same step. */
  processed(partitionId: number, position: number, { records, answers, effects }: Step): void {
    const partition = this.#partitions.get(partitionId) ?? { checker: new SuspensionChecker(), position: 0 };
    this.#partitions.set(partitionId, partition);
    if (position <= partition.position) return;
    partition.position = position;
    try {
      for (const effect of effects) if (effect.kind === 'failed') throw new Error(`the engine has failed: ${effect.reason}`);
      for (const record of records) if (record.recordType === 'EVENT') partition.checker.event(record);
      for (const { record } of answers) partition.checker.answer(record);
    } catch (error) {
      this.#failure ||= `partition ${partitionId}: ${failureOf(error)}`;
    }
    this.#held += records.filter(({ intent }) => intent === 'HELD').length;
  }

  async run(): Promise<SuspensionsOutcome> {
    const { scheduler, messages, members } = this.#cluster;
    try {
      for (const member of members) this.#cluster.start(member);
      const resources = [{ name: 'order.bpmn', content: Buffer.from(MODEL) }];
      await this.#insist('the deployment', deployResource, gateway.DeployResourceRequest.fromPartial({ resources }));
      for (const endMs = scheduler.elapsedMs() + FAULTS_MS; scheduler.elapsedMs() < endMs; ) {
        const stepMs = 1 + this.#random.integer(STEP_MS_MAX);
        // The run is short, so faults come more often.
        this.#faults.draw(3 * stepMs);
        this.#act();
        await scheduler.runFor(stepMs);
      }
      this.#faults.end();
      await this.#finish();
    } catch (error) {
      this.#failure ||= failureOf(error);
    }
    const failure = messages.find((text) => text.includes('FAULT')) ?? this.#failure;
    const hash = [...this.#partitions.values()].map(({ position }) => position).join(' ');
    return { failure, hash, virtualMs: scheduler.elapsedMs(), held: this.#held, crashes: this.#faults.kills, story: messages };
  }

  #act(): void {
    const draw = this.#random.integer(40);
    const processInstanceKey = this.#anyOf(this.#keys((checker) => checker.running.keys())) ?? 1n;
    const named = { processId: this.#anyOf(PROCESSES) ?? '', jobType: 'work', tenantId: '', reason: '' };
    if (draw < 6) this.#create();
    else if (draw < 12) this.#publish();
    else if (draw < 14) this.#send(broadcastSignal, this.#signal(this.#random.integer(4) === 0 ? 'finish' : 'ping'));
    else if (draw < 20) this.#poll(2);
    else if (draw < 25) this.#complete(1);
    else if (draw < 29) this.#send(control.suspendProcessInstance, { processInstanceKey, reason: '' });
    else if (draw < 33)
      this.#send(control.resumeProcessInstance, { processInstanceKey: this.#anyOf(this.#keys((checker) => checker.suspended)) ?? 1n });
    else if (draw < 34) this.#send(control.suspendProcess, named);
    else if (draw < 37) this.#send(control.resumeProcess, named);
    else if (draw < 38) this.#send(control.suspendJobType, named);
    else if (draw < 39) this.#send(control.resumeJobType, named);
    else this.#send(cancelProcessInstance, { processInstanceKey });
  }

  #create(): void {
    const variables = JSON.stringify({ label: String(++this.#orders) });
    this.#send(createProcessInstance, gateway.CreateProcessInstanceRequest.fromPartial({ bpmnProcessId: 'order', version: -1, variables }));
  }

  #publish(): void {
    const [correlationKey, variables] = [String(1 + this.#random.integer(this.#orders + 1)), JSON.stringify({ n: ++this.#count })];
    this.#send(publishMessage, gateway.PublishMessageRequest.fromPartial({ name: 'note', correlationKey, variables, timeToLive: 200n }));
  }

  #signal(signalName: string): gateway.BroadcastSignalRequest {
    return gateway.BroadcastSignalRequest.fromPartial({ signalName, variables: JSON.stringify({ n: ++this.#count }) });
  }

  #poll(maxJobsToActivate: number): void {
    const context = this.#anyGateway();
    if (context === undefined) return;
    const request = gateway.ActivateJobsRequest.fromPartial({ type: 'work', timeout: LEASE_MS, maxJobsToActivate, requestTimeout: 100n });
    const received = (bytes: Buffer): number => this.#jobs.push(...gateway.ActivateJobsResponse.decode(bytes).jobs.map(({ key }) => key));
    activateJobs(context)(new SimCall(request, received));
  }

  #complete(max: number): void {
    for (const jobKey of this.#jobs.splice(0, max)) this.#send(completeJob, gateway.CompleteJobRequest.fromPartial({ jobKey }));
  }

  /** All partitions agree on what is suspended, also a new one. Then all is resumed, and every instance must end. */
  async #finish(): Promise<void> {
    const named = { jobType: 'work', tenantId: '', reason: '' };
    await this.#insist('a suspension', control.suspendProcess, { ...named, processId: 'shipping' });
    if (this.#addsPartition) await this.#addPartition();
    const views = (): ReadonlySet<string> =>
      new Set([...this.#partitions.values()].map(({ checker }) => [...checker.named].sort().join(', ')));
    await this.#until(
      () => views().size === 1,
      () => `the partitions differ in what is suspended: ${[...views()].join(' | ')}`,
    );
    const running = (): readonly bigint[] => this.#keys((checker) => checker.running.keys());
    const round = (): boolean => {
      // A suspension whose answer was lost may arrive late, so each round resumes all.
      for (const processId of PROCESSES) this.#send(control.resumeProcess, { ...named, processId });
      this.#send(control.resumeJobType, named);
      for (const processInstanceKey of this.#keys((checker) => checker.suspended))
        this.#send(control.resumeProcessInstance, { processInstanceKey });
      this.#complete(this.#jobs.length);
      this.#poll(100);
      const isQuiet = [...this.#partitions.values()].every(({ checker }) =>
        [...checker.running.values()].every(({ taken }) => taken.length === 0),
      );
      if (isQuiet) this.#send(broadcastSignal, this.#signal('finish'));
      return running().length === 0;
    };
    await this.#until(round, () => `after the last resume, these instances do not end: ${running().join(', ')}`);
    await this.#until(
      () => this.#lostMessages().length === 0,
      () => `these messages were taken, and neither handled nor published again: ${this.#lostMessages().join(', ')}`,
    );
    await this.#insist('a signal', broadcastSignal, this.#signal('ping'));
  }

  #lostMessages(): readonly string[] {
    const checkers = [...this.#partitions.values()].map(({ checker }) => checker);
    // One that moves to an added partition is published a further time.
    const isUnderWay = (message: string): boolean => checkers.reduce((sum, { returns }) => sum + (returns.get(message) ?? 0), 0) > 0;
    return checkers.flatMap(({ owed, returns }) => [...owed, ...[...returns.keys()].filter(isUnderWay)]);
  }

  async #addPartition(): Promise<void> {
    let state: 'none' | 'adding' | 'added' = 'none';
    const add = (): boolean => {
      if (state !== 'none' || this.#cluster.gateway(0) === undefined) return state === 'added';
      state = 'adding';
      void this.#cluster.addPartitions(0, 3).then((problem) => (state = problem === undefined ? 'added' : 'none'));
      return false;
    };
    await this.#until(add, () => 'the partition was not added');
    for (let left = 3; left > 0; left--) this.#create();
  }

  async #insist<Request, Response>(what: string, rpc: CommandRpc<Request, Response>, request: Request): Promise<void> {
    let isDone = false;
    let refusal = 'no answer';
    const answer = (result: Response | Refusal): void => {
      if (isProblem<Refusal>(result)) refusal = result.problem;
      else isDone = true;
    };
    const attempt = (): boolean => {
      if (!isDone) this.#anyGateway()?.submit(rpc, request, { answer });
      return isDone;
    };
    await this.#until(attempt, () => `the cluster does not accept ${what}: ${refusal}`);
  }

  async #until(isTrue: () => boolean, problem: () => string): Promise<void> {
    for (let rounds = 0; this.#failure === '' && !isTrue(); rounds++) {
      if (rounds === ROUNDS_MAX) throw new Error(problem());
      await this.#cluster.scheduler.runFor(ROUND_MS);
    }
  }

  #send<Request, Response>(rpc: CommandRpc<Request, Response>, request: Request): void {
    this.#anyGateway()?.submit(rpc, request, { answer: () => undefined });
  }

  #keys(of: (checker: SuspensionChecker) => Iterable<number>): readonly bigint[] {
    return [...this.#partitions].flatMap(([id, { checker }]) => [...of(checker)].map((key) => wireKey(id, key)));
  }

  #anyGateway(): GatewayContext | undefined {
    return this.#anyOf(this.#cluster.members.flatMap((member) => this.#cluster.gateway(member) ?? []));
  }

  #anyOf<T>(items: readonly T[]): T | undefined {
    return items.length === 0 ? undefined : items[this.#random.integer(items.length)];
  }
}
