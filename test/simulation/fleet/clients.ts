/** The clients of a simulated fleet. They call any proxy by the public contract, and remember what it has answered. */
import { BroadcastSignalRequest, DeployResourceRequest, GatewayService } from '@millrace/proto/gateway';
import { CommandsService, CorrelateMessageRequest, CreateProcessInstanceRequest, PublishMessageRequest } from '@millrace/proto/v1/commands';
import { clusterOfKey } from '../../../broker/src/core/protocol/key.ts';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import type { CallFailure } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import type { Outcome } from '../../faults/durability/promises.ts';
import { MODEL, plainModel } from './models.ts';
import type { SimFleet } from './sim-fleet.ts';

/** Longer than a seed takes, in milliseconds. */
const TIME_TO_LIVE_MS = 3_600_000n;
/** Longest time until an impatient client repeats a call, in milliseconds. */
const IMPATIENT_MS_MAX = 200;
/** So few business ids, and keys of start messages, that calls compete for them. */
const SHARED_ROUTING_KEYS = 3;
/** After these, a call may have taken effect. */
const UNKNOWN: ReadonlySet<number> = new Set([status.UNAVAILABLE, status.DEADLINE_EXCEEDED]);
/** All other codes are faults of the fleet. Only a correlation may find nothing. */
const REFUSED: ReadonlySet<number> = new Set([status.ALREADY_EXISTS, status.RESOURCE_EXHAUSTED]);

/** What a client has asked for, perhaps several times. */
export interface Ask {
  readonly label: number;
  /** The process that gets one instance of it, or `paid`: a message for one instance of `wait`. */
  readonly effect: string;
  /** The correlation key, if it has one. */
  readonly key: string;
  /** Whether it has a request id or a message id, and is sent several times. */
  readonly hasId: boolean;
  /** `refused`: each attempt was. */
  outcome: Outcome;
  /** The cluster that has acknowledged it first, if the answer has a key. */
  clusterId?: number | undefined;
}

/** A version of a process, as an answer or a job has named it. */
export interface SeenVersion {
  readonly bpmnProcessId: string;
  readonly version: number;
  readonly processDefinitionKey: bigint;
}

function clusterOfAnswer(answer: Partial<Record<'key' | 'messageKey' | 'processInstanceKey', bigint>>): number | undefined {
  const key = answer.key ?? answer.messageKey ?? answer.processInstanceKey ?? 0n;
  return key > 0n ? clusterOfKey(key) : undefined;
}

export class Clients {
  readonly asks: Ask[] = [];
  /** The versions of `plain` whose deployment was acknowledged, with their models. */
  readonly deployed: (SeenVersion & { readonly model: string })[] = [];
  readonly seenVersions: SeenVersion[] = [];
  /** Answers that must not be given, as sentences. */
  readonly faults: string[] = [];
  readonly #fleet: SimFleet;
  readonly #random: Random;
  /** Sends a call with an id again. */
  readonly #repeats: (() => Promise<unknown>)[] = [];
  /** Correlation keys that have an instance or a message, and get the other one soon. */
  readonly #halves: (() => Promise<unknown>)[] = [];
  #open = 0;
  #models = 0;

  constructor(fleet: SimFleet, random: Random) {
    this.#fleet = fleet;
    this.#random = random;
  }

  /** Calls without an answer. */
  get open(): number {
    return this.#open;
  }

  /** Does what one client would do next. */
  act(isMeetingsOnly: boolean): void {
    const shared = `s${this.#random.integer(SHARED_ROUTING_KEYS)}`;
    const half = (): unknown => this.#halves.splice(this.#random.integer(this.#halves.length || 1), 1)[0]?.();
    if (isMeetingsOnly) return void (this.#random.integer(3) === 0 ? this.#beginMeeting() : half());
    const actions: readonly (readonly [weight: number, run: () => unknown])[] = [
      [4, () => this.create('plain', { definitionKey: this.#random.integer(3) === 0 ? this.deployed.at(-1)?.processDefinitionKey : 0n })],
      [3, () => this.create('plain', { requestId: `r${this.asks.length}` })],
      [2, () => this.create('plain', { businessId: shared })],
      [3, () => this.#beginMeeting()],
      [6, half],
      [6, () => this.repeat()],
      [2, () => this.publish('order', shared, this.#random.integer(2) === 0)],
      [1, () => this.create('throw', { key: shared })],
      [1, () => this.create('listen', {})],
      [1, () => this.signal()],
      [1, () => this.deployPlain()],
    ];
    let draw = this.#random.integer(actions.reduce((sum, [weight]) => sum + weight, 0));
    for (const [weight, run] of actions) {
      if (draw < weight) return void run();
      draw -= weight;
    }
  }

  /** Sends any earlier call with an id again. */
  repeat(): void {
    void this.#repeats[this.#random.integer(this.#repeats.length || 1)]?.();
  }

  /** Sends each of the newest calls with an id again. */
  async repeatLast(count: number): Promise<void> {
    await Promise.all(this.#repeats.slice(-count).map((attempt) => attempt()));
  }

  /** Calls with ids, for the moment in which proxies have different lists. */
  race(): void {
    for (let count = 0; count < 2; count++) void this.create('plain', { requestId: `r${this.asks.length}` });
  }

  /** Deploys the processes that have one version. */
  async deployModel(model = MODEL): Promise<boolean> {
    return !isProblem(await this.#deploy(model));
  }

  async deployPlain(): Promise<boolean> {
    const model = plainModel(++this.#models);
    const { times } = this.#fleet;
    const sentMs = times.nowMs();
    const result = await this.#deploy(model);
    const process = isProblem(result) ? undefined : result.deployments[0]?.process;
    if (process === undefined) return false;
    times.sent(`version ${process.version}`, sentMs);
    times.answered(`version ${process.version}`);
    this.deployed.push({ ...process, model });
    this.seenVersions.push(process);
    return true;
  }

  create(
    processId: string,
    options: { key?: string; requestId?: string; businessId?: string; definitionKey?: bigint | undefined },
  ): Promise<Ask> {
    const { key = '', requestId = '', businessId, definitionKey = 0n } = options;
    const process = definitionKey > 0n ? { processDefinitionKey: definitionKey } : { bpmnProcessId: processId, version: -1 };
    return this.#ask(processId, key, requestId !== '', async (label) => {
      const instance = { ...process, businessId, variables: JSON.stringify({ label, key, businessId }) };
      const request = CreateProcessInstanceRequest.fromPartial({ instance, requestId });
      const result = await this.#fleet.call(CommandsService.createProcessInstance, request);
      if (!isProblem(result)) this.seenVersions.push(result);
      // A cluster may not have the newest version yet, and a forced home deletes what it lacks.
      return definitionKey > 0n && isProblem(result) && result.code === status.NOT_FOUND ? { ...result, isUnwritten: true } : result;
    });
  }

  /** Publishes a message without a time to live as soon as its instance is confirmed. It must arrive if the proxies reach all clusters. */
  async createAndPay(): Promise<void> {
    const key = `k${this.asks.length}`;
    if ((await this.create('wait', { key })).outcome === 'acknowledged') await this.publish('paid', key, false, 0n);
  }

  publish(name: 'paid' | 'order', key: string, hasId: boolean, timeToLive = TIME_TO_LIVE_MS): Promise<Ask> {
    return this.#ask(name === 'paid' ? name : 'ordered', key, hasId, async (label) => {
      const variables = JSON.stringify(name === 'paid' ? { paid: label } : { label, key });
      const id = hasId ? `m${label}` : '';
      const [messageId, requestId] = label % 2 === 0 ? [id, ''] : ['', id];
      const message = { name, correlationKey: key, timeToLive, variables, messageId };
      const result = await this.#fleet.call(CommandsService.publishMessage, PublishMessageRequest.fromPartial({ message, requestId }));
      return isProblem(result) && result.code === status.ALREADY_EXISTS && hasId ? {} : result;
    });
  }

  signal(): Promise<Ask> {
    return this.#ask('audit', '', false, (label) => {
      const request = BroadcastSignalRequest.fromPartial({ signalName: 'booked', variables: JSON.stringify({ signal: label }) });
      return this.#fleet.call(GatewayService.broadcastSignal, request);
    });
  }

  /** One or two instances and one or two messages with a new correlation key, in any order. */
  #beginMeeting(): void {
    const key = `k${this.asks.length}`;
    const instance = (): Promise<Ask> => this.create('wait', { key });
    const message = (): Promise<Ask> => {
      const kind = this.#random.integer(6);
      if (kind === 5) return this.create('pay', { key });
      return kind === 0 ? this.#correlate(key) : this.publish('paid', key, kind < 3);
    };
    const further = [instance, message].filter(() => this.#random.integer(2) === 0);
    const [first, second] = this.#random.integer(2) === 0 ? [instance, message] : [message, instance];
    this.#halves.push(second, ...further);
    void first();
  }

  #correlate(key: string): Promise<Ask> {
    return this.#ask('paid', key, false, async (label) => {
      const request = CorrelateMessageRequest.fromPartial({
        name: 'paid',
        correlationKey: key,
        variables: JSON.stringify({ paid: label }),
      });
      const result = await this.#fleet.call(CommandsService.correlateMessage, request);
      return isProblem(result) && result.code === status.NOT_FOUND ? { ...result, isUnwritten: true } : result;
    });
  }

  async #ask(effect: string, key: string, hasId: boolean, send: (label: number) => Promise<object | CallFailure>): Promise<Ask> {
    const ask: Ask = { label: this.asks.length, effect, key, hasId, outcome: 'refused' };
    this.asks.push(ask);
    this.#fleet.times.sent(`call ${ask.label}`);
    const attempt = async (): Promise<Ask> => {
      this.#open++;
      const result = await send(ask.label);
      this.#open--;
      const failure = isProblem<CallFailure>(result) ? result : undefined;
      this.#fleet.tell('client', `${effect} ${ask.label} ${key}${hasId ? ' with id' : ''}: ${failure?.problem ?? 'acknowledged'}`);
      if (failure === undefined) this.#fleet.times.answered(`call ${ask.label}`);
      if (!isProblem<CallFailure>(result)) ask.clusterId ??= clusterOfAnswer(result);
      if (failure === undefined) ask.outcome = 'acknowledged';
      else if (failure.isUnwritten || REFUSED.has(failure.code)) return ask;
      else if (!UNKNOWN.has(failure.code)) this.faults.push(`${effect} ${ask.label} got the code ${failure.code}: ${failure.problem}`);
      else if (ask.outcome === 'refused') ask.outcome = 'unknown';
      return ask;
    };
    if (hasId) this.#repeats.push(attempt);
    // An impatient client does not wait for the first answer.
    if (hasId && this.#random.integer(2) === 0) void this.#repeatSoon(attempt);
    return await attempt();
  }

  async #repeatSoon(attempt: () => Promise<Ask>): Promise<void> {
    this.#open++;
    await this.#fleet.pause(this.#random.integer(IMPATIENT_MS_MAX));
    this.#open--;
    await attempt();
  }

  async #deploy(model: string) {
    const request = DeployResourceRequest.fromPartial({ resources: [{ name: 'model.bpmn', content: Buffer.from(model) }] });
    this.#open++;
    const result = await this.#fleet.call(GatewayService.deployResource, request);
    this.#open--;
    this.#fleet.tell('client', `deployment: ${isProblem(result) ? result.problem : `version ${result.deployments[0]?.process?.version}`}`);
    return result;
  }
}
