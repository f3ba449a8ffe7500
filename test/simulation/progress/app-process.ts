/**
 * The process of an application. The SDK and RxJS run in it unchanged: Node's timers, clocks, random numbers and signals are
 * replaced while its code runs. The scheduler gives each event an immediate of its own, so all promises until the next
 * immediate belong to the process that the event has entered.
 */
import crypto from 'node:crypto';
import diagnostics from 'node:diagnostics_channel';
import { EventEmitter } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';
import type { Random } from '../../../broker/src/shell/platform/random.ts';
import { SIM_EPOCH_MS } from '../../../broker/src/shell/platform/simulated/sim-clock.ts';
import { createSimTimers, type SimTimers } from '../../../broker/src/shell/platform/simulated/sim-timers.ts';
import { realTiming } from '../../../workers/src/time/timing.ts';
import type { SimGrpc } from '../fleet/sim-grpc.ts';
import type { Endpoint } from '../fleet/sim-lines.ts';
import { type PlantedMember, type Property, replacing, withProperties } from '../planted-member.ts';
import { SdkChannel, withChannels } from './sdk-channel.ts';

/** What the SDK keeps once for each process. */
const PROCESS_GLOBALS = [Symbol.for('millrace.pipelines'), Symbol.for('millrace.shutdownHooks')];
/** Node runs timers of equal time in their order, and the scheduler does not. Each timer is due so much later than the last, ms. */
const ORDER_MS = 1e-8;

let current: AppProcess | undefined;

export class AppProcess implements Endpoint {
  readonly host: string;
  readonly timers: SimTimers;
  readonly grpc: SimGrpc;
  readonly random: Random;
  readonly signals = new EventEmitter();
  readonly #globals = new Map<symbol, unknown>();
  state: Endpoint['state'] = 'running';
  onExit: (code: number) => void = () => undefined;
  #timerCount = 0;

  constructor(host: string, grpc: SimGrpc, random: Random) {
    this.host = host;
    this.grpc = grpc;
    this.random = random;
    this.timers = createSimTimers(grpc.lines.scheduler);
  }

  get elapsedMs(): number {
    return this.grpc.lines.scheduler.elapsedMs();
  }

  /** Runs code of this process in an event of its own. Returns a function that cancels it. */
  after(delayMs: number, run: () => void): () => void {
    return this.timers.schedule(delayMs + ORDER_MS * ++this.#timerCount, () => {
      enter(this);
      run();
    });
  }

  globalOf(key: symbol): unknown {
    return this.#globals.get(key);
  }

  setGlobal(key: symbol, value: unknown): void {
    this.#globals.set(key, value);
  }

  exit(code: number): void {
    if (this.state === 'dead') return;
    this.timers.kill();
    this.grpc.kill(this);
    this.onExit(code);
  }
}

function enter(app: AppProcess | undefined): void {
  current = app;
}

type Callback = (...args: unknown[]) => void;

class SimTimeout {
  cancel: () => void;

  constructor(app: AppProcess, delayMs: number, repeats: boolean, run: () => void) {
    const fire = (): void => {
      if (repeats) this.cancel = app.after(delayMs, fire);
      run();
    };
    this.cancel = app.after(delayMs, fire);
  }

  unref(): this {
    return this;
  }
}

/** Replaces a function for the code of applications. All other code gets the real one. */
function inApps<Args extends unknown[]>(
  owner: object,
  name: string,
  simulated: (app: AppProcess, ...args: Args) => unknown,
): PlantedMember {
  const real = Reflect.get(owner, name) as Callback;
  return replacing(owner, name, (...args: Args) => (current ? simulated(current, ...args) : real.apply(owner, args)));
}

function timerMembers(owner: object): PlantedMember[] {
  const realImmediate = setImmediate;
  const outside = (run: Callback, args: unknown[]): void => {
    enter(undefined);
    run(...args);
  };
  return [
    ...['setTimeout', 'setInterval'].map((name) =>
      inApps(
        owner,
        name,
        (app, run: Callback, delayMs: number | undefined, ...args: unknown[]) =>
          new SimTimeout(app, Math.max(1, delayMs ?? 1), name === 'setInterval', () => run(...args)),
      ),
    ),
    ...['clearTimeout', 'clearInterval', 'clearImmediate'].map((name) => inApps(owner, name, (_, timer?: SimTimeout) => timer?.cancel())),
    replacing(owner, 'setImmediate', (run: Callback, ...args: unknown[]) =>
      current ? new SimTimeout(current, 0, false, () => run(...args)) : realImmediate(outside, run, args),
    ),
  ];
}

function sleep(app: AppProcess, delayMs: number, value: unknown, { signal }: { signal?: AbortSignal } = {}): Promise<unknown> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    signal?.addEventListener('abort', () => reject(new Error('The operation was aborted')), { once: true });
    app.after(delayMs, () => resolve(value));
  });
}

function nodeMembers(): Property[] {
  return [
    ...timerMembers(globalThis),
    ...timerMembers(timers),
    inApps(timerPromises, 'setTimeout', sleep),
    inApps(Date, 'now', (app) => Math.floor(SIM_EPOCH_MS + app.elapsedMs)),
    replacing(globalThis, 'performance', simPerformance(performance)),
    ...[Math, realTiming].map((owner) => inApps(owner, 'random', (app) => app.random.fraction())),
    inApps(crypto, 'randomUUID', (app) => Buffer.from(app.random.bytes(16)).toString('hex')),
    inApps(process, 'on', (app, signal: string, listener: Callback) => app.signals.on(signal, listener)),
    inApps(process, 'off', (app, signal: string, listener: Callback) => app.signals.off(signal, listener)),
    inApps(process, 'exit', (app, code: number) => app.exit(code)),
    ...PROCESS_GLOBALS.map((key) => {
      const set = (value: unknown): void => current?.setGlobal(key, value);
      return [globalThis, key, { configurable: true, get: () => current?.globalOf(key), set }] as const;
    }),
  ];
}

function simPerformance(real: typeof performance): object {
  return { timeOrigin: SIM_EPOCH_MS, now: () => current?.elapsedMs ?? real.now(), eventLoopUtilization: real.eventLoopUtilization };
}

function openChannel(address: string): SdkChannel {
  const app = current;
  if (app === undefined) throw new TypeError('Expected a client to be created by the code of a simulated application');
  return new SdkChannel(app.grpc.channel(app, [address], true), () => enter(app));
}

/** Application processes work only within this. */
export async function withAppProcesses<T>(run: () => Promise<T>): Promise<T> {
  // A worker unsubscribes when it stops. One that is killed or still runs would keep its whole world in memory.
  const subscriptions: Parameters<typeof diagnostics.subscribe>[] = [];
  const { subscribe } = diagnostics;
  const subscribing = inApps(diagnostics, 'subscribe', (_, ...given: Parameters<typeof subscribe>) => {
    subscriptions.push(given);
    subscribe(...given);
  });
  try {
    return await withProperties([...nodeMembers(), subscribing], () => {
      syncBuiltinESMExports();
      return withChannels(openChannel, run);
    });
  } finally {
    enter(undefined);
    syncBuiltinESMExports();
    for (const given of subscriptions) diagnostics.unsubscribe(...given);
  }
}
