/**
 * A broker inside a test: the real engine, a clock that the test moves, and all records at hand.
 * Only a history is stored on disk.
 */

import { type Client, createClient, type VariableCodec } from '@millrace/client';
import { checkEdition, stringifyJson } from '@millrace/client/internal';
import { copyOf } from '../../job/job-copy.ts';
import { withoutEnvelopes } from '../../job/unopened.ts';
import type { WorkerOptions } from '../../options.ts';
import { silentLogger } from '../../telemetry/log.ts';
import { durationMs } from '../../time/duration.ts';
import { TIMER_DELAY_MS_MAX } from '../../time/timing.ts';
import { worker } from '../../typed-worker.ts';
import { type BrokerModule, loadBroker } from './broker-module.ts';
import { coverageOf } from './coverage.ts';
import { expectInstance, type InstanceExpectation, type InstanceView } from './expect-instance.ts';
import { busyReasons, dueDates, restraintOf } from './idle.ts';
import { createHistories, type InstanceHistory } from './instance-history.ts';
import type { ProcessCoverage } from './process-coverage.ts';
import { readRecord, type TestRecord } from './record.ts';
import { type StartedWorkers, watchStartedWorkers } from './started-workers.ts';
import type { TestDuration } from './test-duration.ts';
import { createWaits, type OpenUserTask } from './waits.ts';

export interface TestBrokerOptions {
  /** Where its clock stands at first; default the machine's time. */
  readonly now?: Date | string | number;
  /** Partitions; default 1. */
  readonly partitions?: number;
  /** Lets the searches of clients work. They see all that happened before the broker was last idle. Default false: it starts sooner. */
  readonly history?: boolean;
  /** Longest wait for the broker to be idle wherever none is given; default '10s' of real time. */
  readonly timeout?: TestDuration;
  /** The codec of its `client`, its `worker` and `toHaveVariables`. Records and histories show the variables still encoded. */
  readonly codec?: VariableCodec;
  /** Has no effect. It is accepted so that older tests still work. */
  readonly edition?: 2027 | undefined;
}

/** How to wait for the broker to be idle. */
export interface IdleOptions {
  /** Longest wait, of real time; default that of the broker's options. */
  readonly timeout?: TestDuration;
  /**
   * Job types that may be under way: those of paused workers, or of handlers that are meant to
   * hang.
   */
  readonly ignore?: readonly string[];
}

/**
 * A broker inside a test. Its methods can be passed on without the object, such as
 * `afterAll(testBroker.close)`.
 */
export interface TestBroker extends AsyncDisposable {
  /** host:port of its gateway, for workers and clients of any kind. */
  readonly address: string;
  /** host:port of its management server. */
  readonly managementAddress: string;
  readonly client: Client;
  /** Its time, in milliseconds since 1970. It stands still unless `advance` moves it. */
  nowMs(): number;
  /**
   * Moves its clock, such as '3 days', stopping at each due date on the way: timers, retries and
   * time-outs happen one after the other, each at its time. Waits before, between and after until
   * the broker is idle. Rejects when it does not become so.
   */
  advance(span: TestDuration, options?: IdleOptions): Promise<void>;
  /**
   * Waits until the broker is idle: all that is left waits for a due date, a message, a person, a suspension, a limit, or a worker that is
   * not there. Rejects after the timeout, with a list of what is still busy.
   */
  untilIdle(options?: IdleOptions): Promise<void>;
  /**
   * Waits until somebody asks for jobs of each of these types. Only workers in other processes need
   * it: those of this process are waited for anyway. Rejects, with the types that are missing, when
   * the time-out of the broker's options ends first.
   */
  untilServed(...types: readonly string[]): Promise<void>;
  /**
   * `worker` of the SDK with the address of this broker, plain or with a list of job types. It logs
   * nothing unless told so, and `close` does not end it.
   */
  readonly worker: typeof worker;
  /** Everything that happened, in log order of each partition. */
  records(): Promise<readonly TestRecord[]>;
  /** What became of an instance so far. Rejects when there is none of this key. */
  history(processInstanceKey: string): Promise<InstanceHistory>;
  /**
   * The open user task of an instance, to be completed with `client.completeUserTask`. `elementId`: which one, if the
   * instance can have several. Waits until the broker is idle. Rejects when there is no such task.
   */
  userTask(processInstanceKey: string, elementId?: string): Promise<OpenUserTask>;
  /** An instance for the matchers of `@millrace/worker/testing/vitest`. */
  instance(processInstanceKey: string): InstanceView;
  /** Assertions on an instance, for any test runner. */
  expectInstance(processInstanceKey: string): InstanceExpectation;
  /** Which elements and flows of each deployed process were reached. With `processId`, only of that process. */
  coverage(processId?: string): Promise<readonly ProcessCoverage[]>;
  /** Ends broker and client. */
  close(): Promise<void>;
}

/** Due dates at which the clock stops in one `advance`, at most. */
const STOPS_MAX = 100_000;

/**
 * Starts a broker inside the test. Its clock stands still until the test moves it. Rejects when
 * `@millrace/broker` is not installed.
 *
 * @example
 * await using testBroker = await createTestBroker();
 * await testBroker.client.deploy('order.bpmn');
 * testBroker.worker().task('charge-card', () => ({ charged: true })).run();
 * const { processInstanceKey } = await testBroker.client.createInstance({ processId: 'order',
 * variables: { total: 12 } });
 * await testBroker.advance('3 days');
 * await testBroker.expectInstance(processInstanceKey).toHaveCompleted();
 */
export async function createTestBroker(options: TestBrokerOptions = {}): Promise<TestBroker> {
  const timeoutMs = durationMs(options.timeout ?? '10s');
  const time = new Date(options.now ?? Date.now());
  if (Number.isNaN(time.getTime())) throw new RangeError(`Expected a date such as '2026-01-01T00:00:00Z' as now, but got '${options.now}'`);
  checkEdition(options.edition);
  const module = await loadBroker();
  const engine = await module.startInProcessBroker({ partitions: options.partitions ?? 1, history: options.history === true });
  const client = createClient({ address: engine.address, codec: options.codec });
  const { timeMs } = await client.pinClock({ time });
  return new InProcessTestBroker({ module, engine, client, timeoutMs }, timeMs);
}

interface Opened {
  readonly module: BrokerModule;
  readonly engine: Awaited<ReturnType<BrokerModule['startInProcessBroker']>>;
  readonly client: Client;
  readonly timeoutMs: number;
}

class InProcessTestBroker implements TestBroker {
  readonly #module: BrokerModule;
  readonly #engine: Opened['engine'];
  readonly #timeoutMs: number;
  readonly #records: TestRecord[] = [];
  readonly #waits = createWaits();
  readonly #histories = createHistories();
  readonly #workers: StartedWorkers;
  #clockMs: number;
  #reading: Promise<void> = Promise.resolve();

  readonly address: string;
  readonly managementAddress: string;
  readonly client: Client;

  constructor({ module, engine, client, timeoutMs }: Opened, clockMs: number) {
    this.#module = module;
    this.#engine = engine;
    this.#timeoutMs = timeoutMs;
    this.#workers = watchStartedWorkers(engine.address);
    this.#clockMs = clockMs;
    this.address = engine.address;
    this.managementAddress = engine.managementAddress;
    this.client = client;
  }

  readonly nowMs = (): number => this.#clockMs;

  // At run time a worker with listed types is a plain one.
  readonly worker = ((options: WorkerOptions = {}) =>
    worker({
      address: this.address,
      log: silentLogger,
      codec: options.client?.codec ?? this.client.codec,
      ...options,
    })) as typeof worker;

  readonly advance = async (duration: TestDuration, options: IdleOptions = {}): Promise<void> => {
    const targetMs = this.#clockMs + durationMs(duration);
    await this.untilIdle(options);
    for (let stops = 0; this.#clockMs < targetMs; stops += 1) {
      if (stops === STOPS_MAX) throw new Error(`More than ${STOPS_MAX} due dates are on the way: advance in shorter steps`);
      const ahead = dueDates(this.#waits, this.#engine.restraints()).filter(({ atMs }) => atMs > this.#clockMs);
      await this.#moveClock(ahead.reduce((least, { atMs }) => Math.min(least, atMs), targetMs));
      await this.untilIdle(options);
    }
  };

  readonly untilIdle = async ({ timeout, ignore = [] }: IdleOptions = {}): Promise<void> => {
    const limitMs = timeout === undefined ? this.#timeoutMs : durationMs(timeout);
    const limit = AbortSignal.timeout(Math.min(limitMs, TIMER_DELAY_MS_MAX));
    for (;;) {
      await this.#readRecords();
      const reasons = busyReasons({ engine: this.#engine, waits: this.#waits, workers: this.#workers, nowMs: this.nowMs }, ignore);
      if (reasons.length === 0) return;
      if (limit.aborted) throw new Error(`Expected the broker to be idle within ${limitMs} ms, but ${reasons.join('; ')}`);
      await this.#change(limit);
    }
  };

  readonly untilServed = async (...types: readonly string[]): Promise<void> => {
    const limit = AbortSignal.timeout(Math.min(this.#timeoutMs, TIMER_DELAY_MS_MAX));
    for (;;) {
      // Unread records would end each wait at once.
      await this.#readRecords();
      const served = new Set(this.#engine.demands().map(({ type }) => type));
      const missing = types.filter((type) => !served.has(type)).map((type) => `'${type}'`);
      if (missing.length === 0) return;
      if (limit.aborted) throw new Error(`Nobody has asked for jobs of type ${missing.join(', ')} within ${this.#timeoutMs} ms`);
      await this.#change(limit);
    }
  };

  readonly records = async (): Promise<readonly TestRecord[]> => {
    await this.#readRecords();
    return [...this.#records];
  };

  readonly history = async (processInstanceKey: string): Promise<InstanceHistory> => {
    await this.#readRecords();
    const history = this.#histories.get(processInstanceKey);
    if (!history) throw new Error(`Expected an instance with key ${processInstanceKey}, but there is none`);
    return history;
  };

  readonly userTask = async (processInstanceKey: string, elementId?: string): Promise<OpenUserTask> => {
    await this.untilIdle();
    const open = [...this.#waits.userTasks.values()].filter((task) => task.processInstanceKey === processInstanceKey);
    const found = open.find((task) => elementId === undefined || task.elementId === elementId);
    if (found !== undefined) return found;
    const wanted = elementId === undefined ? 'an open user task' : `an open user task at '${elementId}'`;
    const others = open.length === 0 ? 'it has none' : `it has: ${open.map((task) => task.elementId).join(', ')}`;
    throw new Error(`Expected instance ${processInstanceKey} to have ${wanted}, but ${others}`);
  };

  readonly instance = (key: string): InstanceView => {
    return {
      key,
      look: async () => {
        await this.untilIdle();
        const restraints = this.#engine.restraints();
        const jobs = [...this.#waits.jobs.values()]
          .filter(({ processInstanceKey }) => processInstanceKey === key)
          .map((job) => ({ ...job, restraint: restraintOf(job, restraints) }));
        return { key, history: this.#histories.get(key), jobs };
      },
      open: async (variables) => {
        const { codec } = this.client;
        if (codec) return codec.openJob([]).open(variables);
        // Without a codec, make encoded values fail with a clear error: they become getters that throw, and serializing reads them all.
        stringifyJson(withoutEnvelopes(copyOf(variables), stringifyJson(variables) ?? '', '', 'createTestBroker'));
        return variables;
      },
    };
  };

  readonly expectInstance = (processInstanceKey: string): InstanceExpectation => {
    return expectInstance(this.instance(processInstanceKey));
  };

  readonly coverage = async (processId?: string): Promise<readonly ProcessCoverage[]> => {
    await this.#readRecords();
    const all = coverageOf(this.#records, this.#histories.all(), this.#module);
    return all.filter((one) => processId === undefined || one.processId === processId);
  };

  readonly close = async (): Promise<void> => {
    this.#workers.close();
    await this.client.close();
    await this.#engine.stop();
  };

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** A job that falls due can reach its handler before the broker's answer comes, so `nowMs` moves first. */
  async #moveClock(time: number): Promise<void> {
    let clockMs = this.#clockMs;
    this.#clockMs = time;
    try {
      clockMs = (await this.client.pinClock({ time })).timeMs;
    } finally {
      this.#clockMs = clockMs;
    }
  }

  /** Reads what is new. One read follows the other, because the records of a log have an order. */
  #readRecords(): Promise<void> {
    this.#reading = this.#reading.then(async () => {
      for (const { json } of await this.#engine.read()) {
        const record = readRecord(json);
        this.#records.push(record);
        this.#waits.apply(record);
        this.#histories.apply(record);
      }
    });
    return this.#reading;
  }

  /** Waits for something that may have changed what the broker waits for. */
  async #change(limit: AbortSignal): Promise<void> {
    const done = new AbortController();
    const either = AbortSignal.any([limit, done.signal]);
    await Promise.race([this.#engine.more(either), this.#workers.change(either)]);
    done.abort();
  }
}
