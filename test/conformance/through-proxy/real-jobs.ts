/** The jobs of one scenario as process instances behind a real gateway, and what the relay has seen of them. */
import { randomUUID } from 'node:crypto';
import {
  type ActivatedJob,
  CancelProcessInstanceRequest,
  CreateProcessInstanceRequest,
  FailJobRequest,
  type GatewayClient,
} from '@millrace/proto/gateway';
import { INSTRUCTIONS } from '../../../packages/conformance/src/scenario.ts';
import type { ScriptedJobs } from '../../../workers/src/testing/fault-gateway/scripted-jobs.ts';

export const PROCESS_ID = 'conformance';
/** Jobs that wait of a type whose jobs never run out. */
const ENDLESS_STOCK = 300;

/** What an outcome does to its job. */
export type Effect = 'ends' | 'returns' | { readonly leaseMs: number };

interface HeldJob {
  deadlineMs: number;
  /** Its outcome is on the way, so it takes no slot of the worker. */
  isSettling: boolean;
}

/** Scenarios know a job by the number that `add` returns, and workers by its real key. */
export class RealJobs implements ScriptedJobs {
  /** The real keys of all jobs that the worker got. */
  readonly numbers = new Map<bigint, number>();
  /** Why instances could not be created or canceled. */
  readonly failures: string[] = [];
  readonly #gateway: GatewayClient;
  /** Scenarios that share a gateway have job types of their own there. */
  readonly #suffix = ` ${randomUUID()}`;
  /** Variables that a broker refuses, by the number of their job. */
  readonly #broken = new Map<number, string>();
  /** Headers that a scenario has asked for, by the number of their job. */
  readonly #headers = new Map<number, string>();
  /** Numbers of the jobs that wait to be canceled. Their handlers print the key for the scenario, so they get the number as key. */
  readonly #cancelable = new Set<number>();
  readonly #canceledOnArrival = new Set<number>();
  /** The jobs that the worker got, by their number. */
  readonly #handedOut = new Map<number, ActivatedJob>();
  readonly #held = new Map<bigint, HeldJob>();
  readonly #creations = new Set<Promise<void>>();
  #refill: (() => void) | undefined;
  #added = 0;
  #ended = 0;
  #heldMax = 0;

  constructor(gateway: GatewayClient) {
    this.#gateway = gateway;
  }

  get leased(): number {
    return this.#unexpired().length;
  }

  get ended(): number {
    return this.#ended;
  }

  get leasedMax(): number {
    return this.#heldMax;
  }

  add(type: string, variables: object | string = {}, headers?: Readonly<Record<string, string>>): bigint {
    const number = ++this.#added;
    if (headers) this.#headers.set(number, JSON.stringify(headers));
    const text = typeof variables === 'string' ? variables : JSON.stringify(variables);
    if (text === INSTRUCTIONS.waitForAbort) this.#cancelable.add(number);
    if (!isJson(text)) this.#broken.set(number, text);
    // The text is joined, because parsing it would round long numbers.
    const members = this.#broken.has(number) ? '' : text.trim().slice(1, -1).trim();
    const all = [members, `"scenarioJob":${number}`, `"scenarioType":${JSON.stringify(this.realType(type))}`].filter(Boolean);
    const request = CreateProcessInstanceRequest.create({ bpmnProcessId: PROCESS_ID, version: -1, variables: `{${all.join()}}` });
    const creation = new Promise<void>((resolve) => {
      this.#gateway.createProcessInstance(request, (error) => {
        if (error !== null) this.failures.push(error.message);
        this.#creations.delete(creation);
        resolve();
      });
    });
    this.#creations.add(creation);
    return BigInt(number);
  }

  addEndless(type: string, variables: object | string = {}): void {
    this.#refill = () => void this.add(type, variables);
    for (let count = 0; count < ENDLESS_STOCK; count++) this.#refill();
  }

  cancel(numbers: readonly bigint[]): void {
    for (const { key, processInstanceKey } of numbers.flatMap((number) => this.#handedOut.get(Number(number)) ?? [])) {
      this.#held.delete(key);
      this.#gateway.cancelProcessInstance(CancelProcessInstanceRequest.create({ processInstanceKey }), (error) => {
        if (error !== null) this.failures.push(error.message);
      });
    }
  }

  cancelWhenLeased(number: bigint): void {
    if (this.#handedOut.has(Number(number))) this.cancel([number]);
    else this.#canceledOnArrival.add(Number(number));
  }

  putBack(number: bigint, retries: number): boolean {
    const jobKey = this.#handedOut.get(Number(number))?.key;
    if (jobKey === undefined) return false;
    this.#held.delete(jobKey);
    this.#gateway.failJob(FailJobRequest.create({ jobKey, retries }), (error) => {
      if (error !== null) this.failures.push(error.message);
    });
    return true;
  }

  /** The key by which the worker knows a job. */
  shownKey(key: bigint): bigint {
    const number = this.numbers.get(key) ?? 0;
    return this.#cancelable.has(number) ? BigInt(number) : key;
  }

  /** The number of a job as the log has it, from the key by which the worker knows it. */
  loggedKey(key: bigint): string {
    return String(this.numbers.get(key) ?? key);
  }

  stopRefilling(): void {
    this.#refill = undefined;
  }

  /** Resolves when all jobs that were added exist. */
  async created(): Promise<void> {
    await Promise.all(this.#creations);
  }

  realType(type: string): string {
    return type + this.#suffix;
  }

  /** Notes a job on its way to the worker, and returns it as the worker gets it. */
  handOut(job: ActivatedJob): ActivatedJob {
    const number = Number(/"scenarioJob":\s*(\d+)/.exec(job.variables)?.[1]);
    this.numbers.set(job.key, number);
    this.#held.set(job.key, { deadlineMs: Number(job.deadline), isSettling: false });
    this.#heldMax = Math.max(this.#heldMax, this.#unexpired().filter(({ isSettling }) => !isSettling).length);
    this.#handedOut.set(number, job);
    if (this.#canceledOnArrival.delete(number)) this.cancel([BigInt(number)]);
    return {
      ...job,
      key: this.shownKey(job.key),
      customHeaders: this.#headers.get(number) ?? job.customHeaders,
      type: job.type.replace(this.#suffix, ''),
      variables: this.#broken.get(number) ?? job.variables,
    };
  }

  /** Notes an outcome on its way to the gateway. The result must be called with whether the gateway has accepted it. */
  settle(key: bigint, effect: Effect): (isAccepted: boolean) => void {
    const held = this.#held.get(key) ?? { deadlineMs: 0, isSettling: false };
    if (typeof effect === 'object')
      return (isAccepted) => {
        if (isAccepted) held.deadlineMs = Date.now() + effect.leaseMs;
      };
    held.isSettling = true;
    return (isAccepted) => {
      held.isSettling = false;
      if (!isAccepted) return;
      // A job that returns may be handed out again before this answer comes.
      if (this.#held.get(key) === held) this.#held.delete(key);
      if (effect === 'returns') return;
      this.#ended += 1;
      this.#refill?.();
    };
  }

  #unexpired(): HeldJob[] {
    const nowMs = Date.now();
    return [...this.#held.values()].filter(({ deadlineMs }) => deadlineMs > nowMs);
  }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
