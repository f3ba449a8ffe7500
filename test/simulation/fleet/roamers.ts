/** The clients of the process `roam`. They know nothing of moves: they send messages, and use the first key of each instance. */
import { CreateProcessInstanceRequest, GatewayService, PublishMessageRequest, SetVariablesRequest } from '@millrace/proto/gateway';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import type { CallFailure } from '../../../broker/src/shell/gateway/fleet/channel.ts';
import type { SimFleet } from './sim-fleet.ts';

/** Longer than a seed takes before its clocks jump, in milliseconds. */
const TIME_TO_LIVE_MS = 3_600_000n;
/** Few instances, so that each moves often. */
const ROAMERS_MAX = 4;

interface Roamer {
  readonly firstKey: bigint;
  readonly correlationKey: string;
  isPinged: boolean;
}

export class Roamers {
  /** Calls without an answer. */
  open = 0;
  /** The notes that were acknowledged. */
  notes: { readonly correlationKey: string; readonly variables: string }[] = [];
  /** The variables of the pings for instances that a forced promotion has lost. */
  readonly orphanedPings = new Set<string>();
  readonly #pings = new Map<string, string>();
  /** Variables whose change was acknowledged. */
  marks: { readonly firstKey: bigint; readonly name: string }[] = [];
  /** What the fleet has said when it did not find an instance that runs. */
  misses: { readonly firstKey: bigint; readonly name: string; readonly problem: string }[] = [];
  readonly #fleet: SimFleet;
  #known: Roamer[] = [];
  #calls = 0;

  constructor(fleet: SimFleet) {
    this.#fleet = fleet;
  }

  async act(): Promise<void> {
    const roamer = this.#known[this.#fleet.anyOf([...Array(ROAMERS_MAX).keys()])];
    const what = this.#fleet.anyOf(['note', 'note', 'note', 'ping', 'mark'] as const);
    if (roamer === undefined) await this.create();
    else if (what === 'mark') await this.#mark(roamer);
    else if (what === 'note' || roamer.isPinged) await this.publish('note', roamer.correlationKey);
    else {
      // Only one, because a subscription with an open offer misses a message without a time to live.
      roamer.isPinged = true;
      await this.publish('ping', roamer.correlationKey);
    }
  }

  /** A forced promotion has lost these instances, so no call reaches them. `call`: the name of the create. */
  forget(isLost: (firstKey: bigint, call: string) => boolean): void {
    for (const lost of this.#known.filter(({ firstKey, correlationKey }) => isLost(firstKey, correlationKey))) {
      this.#known = this.#known.filter((roamer) => roamer !== lost);
      this.notes = this.notes.filter(({ correlationKey }) => correlationKey !== lost.correlationKey);
      this.orphanedPings.add(this.#pings.get(lost.correlationKey) ?? '');
      this.marks = this.marks.filter(({ firstKey }) => firstKey !== lost.firstKey);
      this.misses = this.misses.filter(({ firstKey }) => firstKey !== lost.firstKey);
    }
  }

  /** Uses the first key of each instance. Resolves with a problem, if there is one. */
  async markAll(): Promise<string | undefined> {
    return (await Promise.all(this.#known.map((roamer) => this.#mark(roamer)))).find((problem) => problem !== undefined);
  }

  async publishToAll(name: 'note' | 'ping'): Promise<void> {
    await Promise.all(this.#known.map(({ correlationKey }) => this.publish(name, correlationKey)));
  }

  async publish(name: 'note' | 'ping' | 'leave', correlationKey: string): Promise<void> {
    const variables = JSON.stringify({ [name]: ++this.#calls });
    if (name === 'ping') this.#pings.set(correlationKey, variables);
    const request = PublishMessageRequest.fromPartial({
      name,
      correlationKey,
      variables,
      timeToLive: name === 'note' ? TIME_TO_LIVE_MS : 0n,
    });
    const result = await this.#told(variables, this.#fleet.call(GatewayService.publishMessage, request), ` for ${correlationKey}`);
    if (name === 'note' && !isProblem(result)) this.notes.push({ correlationKey, variables });
  }

  async create(): Promise<void> {
    const key = `roamer${++this.#calls}`;
    const request = CreateProcessInstanceRequest.fromPartial({ bpmnProcessId: 'roam', version: -1, variables: JSON.stringify({ key }) });
    const result = await this.#told(key, this.#fleet.call(GatewayService.createProcessInstance, request));
    if (!isProblem(result)) this.#known.push({ firstKey: result.processInstanceKey, correlationKey: key, isPinged: false });
  }

  async #mark({ firstKey }: Roamer): Promise<string | undefined> {
    const name = `mark${++this.#calls}`;
    const request = SetVariablesRequest.fromPartial({ elementInstanceKey: firstKey, variables: JSON.stringify({ [name]: true }) });
    const result = await this.#told(name, this.#fleet.call(GatewayService.setVariables, request), ` of ${firstKey}`);
    if (!isProblem<CallFailure>(result)) return void this.marks.push({ firstKey, name });
    if (result.code === status.NOT_FOUND) this.misses.push({ firstKey, name, problem: result.problem });
    return result.problem;
  }

  async #told<T extends object>(name: string, call: Promise<T | CallFailure>, detail = ''): Promise<T | CallFailure> {
    this.open++;
    this.#fleet.times.sent(name);
    const result = await call;
    this.#fleet.times.answered(name);
    this.open--;
    this.#fleet.tell('client', `${name}${detail}: ${isProblem<CallFailure>(result) ? result.problem : 'acknowledged'}`);
    return result;
  }
}
