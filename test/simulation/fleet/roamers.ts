/** The clients of the process `roam`. They know nothing of moves: they send messages, and use the first key of each instance. */
import { CreateProcessInstanceRequest, GatewayService, PublishMessageRequest, SetVariablesRequest } from '@millrace/proto/gateway';
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { status } from '../../../broker/src/core/protocol/status.ts';
import type { CallFailure } from '../../../broker/src/shell/fleet/channel.ts';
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
  /** The variables of the notes that were acknowledged. */
  readonly notes: string[] = [];
  /** Variables whose change was acknowledged. */
  readonly marks: { readonly firstKey: bigint; readonly name: string }[] = [];
  /** What the fleet has said when it did not find an instance that runs. */
  readonly misses: string[] = [];
  readonly #fleet: SimFleet;
  readonly #known: Roamer[] = [];
  #calls = 0;

  constructor(fleet: SimFleet) {
    this.#fleet = fleet;
  }

  async act(): Promise<void> {
    const roamer = this.#known[this.#fleet.anyOf([...Array(ROAMERS_MAX).keys()])];
    const what = this.#fleet.anyOf(['note', 'note', 'note', 'ping', 'mark'] as const);
    if (roamer === undefined) await this.#create();
    else if (what === 'mark') await this.#mark(roamer);
    else if (what === 'note' || roamer.isPinged) await this.publish('note', roamer.correlationKey);
    else {
      // Only one, because a subscription with an open offer misses a message without a time to live.
      roamer.isPinged = true;
      await this.publish('ping', roamer.correlationKey);
    }
  }

  /** A forced promotion has lost these instances, and any of the variables. */
  forget(isLost: (firstKey: bigint) => boolean): void {
    this.#known.splice(0, this.#known.length, ...this.#known.filter(({ firstKey }) => !isLost(firstKey)));
    this.marks.length = 0;
  }

  /** Uses the first key of each instance. Resolves with a problem, if there is one. */
  async markAll(): Promise<string | undefined> {
    return (await Promise.all(this.#known.map((roamer) => this.#mark(roamer)))).find((problem) => problem !== undefined);
  }

  async publish(name: 'note' | 'ping' | 'leave', correlationKey: string): Promise<void> {
    const variables = JSON.stringify({ [name]: ++this.#calls });
    const request = PublishMessageRequest.fromPartial({
      name,
      correlationKey,
      variables,
      timeToLive: name === 'note' ? TIME_TO_LIVE_MS : 0n,
    });
    const result = await this.#told(`${variables} for ${correlationKey}`, this.#fleet.call(GatewayService.publishMessage, request));
    if (name === 'note' && !isProblem(result)) this.notes.push(variables);
  }

  async #create(): Promise<void> {
    const key = `roamer${++this.#calls}`;
    const request = CreateProcessInstanceRequest.fromPartial({ bpmnProcessId: 'roam', version: -1, variables: JSON.stringify({ key }) });
    const result = await this.#told(key, this.#fleet.call(GatewayService.createProcessInstance, request));
    if (!isProblem(result)) this.#known.push({ firstKey: result.processInstanceKey, correlationKey: key, isPinged: false });
  }

  async #mark({ firstKey }: Roamer): Promise<string | undefined> {
    const name = `mark${++this.#calls}`;
    const request = SetVariablesRequest.fromPartial({ elementInstanceKey: firstKey, variables: JSON.stringify({ [name]: true }) });
    const result = await this.#told(`${name} of ${firstKey}`, this.#fleet.call(GatewayService.setVariables, request));
    if (!isProblem<CallFailure>(result)) return void this.marks.push({ firstKey, name });
    if (result.code === status.NOT_FOUND) this.misses.push(`${name} of ${firstKey}: ${result.problem}`);
    return result.problem;
  }

  async #told<T extends object>(what: string, call: Promise<T | CallFailure>): Promise<T | CallFailure> {
    this.open++;
    const result = await call;
    this.open--;
    this.#fleet.tell('client', `${what}: ${isProblem<CallFailure>(result) ? result.problem : 'acknowledged'}`);
    return result;
  }
}
