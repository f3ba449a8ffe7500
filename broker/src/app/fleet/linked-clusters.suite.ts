/** Clusters with their link on simulated time, without proxies. Calls between them pass the real handlers and codecs. For tests. */
import { EventEmitter } from 'node:events';
import { readFileSync } from 'node:fs';
import type { MethodDefinition } from '@grpc/grpc-js';
import { ClusterSpec } from '@millrace/proto/v1/fleet';
import type { State } from '../../core/engine/state/state.ts';
import type { FleetList } from '../../core/protocol/fleet-list.ts';
import { isProblem, type Problem } from '../../core/protocol/problem.ts';
import type { AnyCommand, AnyRecord } from '../../core/protocol/record.ts';
import { status } from '../../core/protocol/status.ts';
import { type Intent, type Value, type ValueTypeName, valueTypes } from '../../core/protocol/value-types.ts';
import { addLink } from '../../shell/api/v1/link.ts';
import type { Failure, ServiceHost } from '../../shell/api/wire/calls.ts';
import type { Member } from '../../shell/cluster/member.ts';
import { type CallFailure, type Channel, unaryCall } from '../../shell/gateway/fleet/channel.ts';
import type { FleetLink } from '../../shell/gateway/link/fleet-link.ts';
import type { FleetService } from '../../shell/gateway/service/context/fleet-service.ts';
import { receivedRefusal } from '../../shell/gateway/service/requests/status-details.ts';
import { openPartition } from '../../shell/partition/replica/open-partition.ts';
import { SimStores } from '../../shell/partition/replica/testing/sim-stores.ts';
import { createSeededRandom } from '../../shell/platform/random.ts';
import { createSimDisk, type SimDisk } from '../../shell/platform/simulated/sim-disk.ts';
import { createSimNetwork } from '../../shell/platform/simulated/sim-network.ts';
import { createSimPlatform, type SimPlatform } from '../../shell/platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../shell/platform/simulated/sim-scheduler.ts';
import { Assembly } from '../assembly.ts';
import { type ConfigSources, resolveConfig } from '../config/config.ts';
import { openDataFolder } from '../data-folder.ts';
import { fleetLink } from '../parts/fleet.ts';
import { brokerMember } from '../parts/member.ts';

type Handler = (call: object, respond: (failure: Failure | null, response?: unknown) => void) => void;

interface Machine {
  readonly flags: ConfigSources['flags'];
  disk: SimDisk;
  stores: SimStores;
  running?: { readonly platform: SimPlatform; readonly member: Member; readonly link: FleetLink; readonly methods: Methods } | undefined;
}
/** The two directions of a call. A request without bytes says that no more follow. */
type Served = (request?: Buffer) => void;
interface Answers {
  readonly message: (response: Buffer) => void;
  readonly ended: (failure?: CallFailure) => void;
}
type Methods = Map<string, readonly [MethodDefinition<unknown, unknown>, Handler]>;

export function model(name: string, change: (text: string) => string = (text) => text): Value<'DEPLOYMENT'>['resources'][number] {
  const text = readFileSync(new URL(`../../../../test/models/${name}`, import.meta.url), 'utf8');
  return { resourceName: name, resource: new TextEncoder().encode(change(text)) };
}

/** The process `timed`. Its instances wait for a job, so they can be counted. */
export const timed = (timer: string): ReturnType<typeof model> =>
  model('service-task.bpmn', (text) =>
    text
      .replaceAll('"service-task"', '"timed"')
      .replace(
        /<bpmn:startEvent id="(\w+)"[^>]*?(\/>|>.*?<\/bpmn:startEvent>)/s,
        `<bpmn:startEvent id="$1"><bpmn:timerEventDefinition>${timer}</bpmn:timerEventDefinition></bpmn:startEvent>`,
      ),
  );

export function running(clusters: LinkedClusters, name: string, processId: string, partitionId = 1): number {
  const { definitions, elements } = clusters.state(name, partitionId);
  return elements.instanceCount(definitions.latest('<default>', processId)?.value.processDefinitionKey ?? -1);
}

/** The same in both partitions of these clusters, over which the instances of start events spread. */
export function runningIn(clusters: LinkedClusters, names: readonly string[], processId: string): number {
  return names.reduce((sum, name) => sum + running(clusters, name, processId, 1) + running(clusters, name, processId, 2), 0);
}

export function spec(name: string, fields: Partial<ClusterSpec> = {}): ClusterSpec {
  return ClusterSpec.create({ addresses: [`${name}:1`], ...fields });
}

/** Machines have names, and the gateway of machine `a` has the address `a:1`. */
export class LinkedClusters {
  readonly scheduler = createSimScheduler(createSeededRandom(1));
  /** Machines that reach no other cluster, and that none reaches. */
  readonly cutOff = new Set<string>();
  /** Machines that reach no other cluster, but that the others reach. */
  readonly unheard = new Set<string>();
  /** Each begins with the name of its machine. */
  readonly warnings: string[] = [];
  /** The calls between clusters, counted by the path of their method. */
  readonly calls = new Map<string, number>();
  /** Small segments make a simulated disk fast. */
  segmentBytes = 64 * 1024;
  /** Whether logs are deleted as soon as the stored state covers them, so that a replica that was away needs a snapshot. */
  deletesLogs = false;
  /** Whether a kill keeps the commits of the store since its last flush. Then instances that have waited are not in memory after a restart. */
  keepsCommits = false;
  /** Time that a call between clusters takes in each direction, in milliseconds. */
  linkDelayMs = 1;
  readonly #random = createSeededRandom(2);
  /** Between the brokers of a cluster. */
  readonly network = createSimNetwork(this.scheduler, this.#random);
  readonly #machines = new Map<string, Machine>();

  /** Starts single brokers with two partitions and the ids from 0, and founds their fleet. */
  static async founded(first: string, ...others: readonly string[]): Promise<LinkedClusters> {
    const names = [first, ...others];
    const clusters = new LinkedClusters();
    for (const [clusterId, name] of names.entries()) await clusters.start(name, { clusterId: String(clusterId) });
    await clusters.ok(clusters.fleet(first).foundFleet({ clusters: names.map((name) => spec(name)) }, {}));
    return clusters;
  }

  /** Starts a broker. With flags it has an empty disk, and without them the data that it has left. */
  start(name: string, flags?: ConfigSources['flags']): Promise<void> {
    return this.run(this.open(name, flags));
  }

  /** The same without letting time pass. */
  async open(name: string, flags?: ConfigSources['flags']): Promise<void> {
    const { scheduler } = this;
    if (flags !== undefined) this.#machines.set(name, { flags, disk: createSimDisk({ scheduler }), stores: new SimStores() });
    const machine = this.#machines.get(name) as Machine;
    const { stores } = machine;
    const parts = { foundDisk: stores.withDisk(machine.disk), network: this.network.machine(name) };
    const platform = createSimPlatform(scheduler, createSeededRandom(this.#random.uint32()), parts);
    const place = { host: name, advertiseHost: name, internalPort: '2', dataDir: '/data', access: 'everybody', timeZone: 'UTC' };
    const config = resolveConfig({ flags: { partitions: '2', ...place, ...machine.flags }, environment: {} });
    const assembly = new Assembly({
      config,
      platform,
      log: { info: () => undefined, warn: (_facts, text) => void this.warnings.push(`${name}: ${text}`), error: () => undefined },
      controlledClock: undefined,
      openPartition: (options) => openPartition(this.#tuned(options), (folder) => stores.open(folder)),
      openChannel: (addresses) => this.#channel(name, platform, addresses),
    });
    assembly.provide('folder', accepted(await openDataFolder(platform, config, 'simulated')));
    await assembly.start([brokerMember, fleetLink]);
    const [member, link] = [assembly.get('member'), assembly.get('fleetLink')];
    accepted(await member.openReplicas());
    await member.knowsLeaders();
    member.addresses.gateway = `${name}:1`;
    const methods: Methods = new Map();
    const addService: ServiceHost['addService'] = (service, handlers) => {
      for (const [method, definition] of Object.entries(service)) methods.set(definition.path, [definition, handlers[method] as Handler]);
    };
    addLink({ addService }, { link });
    machine.running = { platform, member, link, methods };
  }

  kill(name: string): void {
    const machine = this.#machines.get(name) as Machine;
    machine.running?.platform.timers.kill();
    machine.running = undefined;
    this.network.kill(name);
    machine.disk = machine.disk.crash({ kind: 'all' });
    machine.stores = machine.stores.crash((unflushed) => (this.keepsCommits ? unflushed : 0));
  }

  /** Kills a broker, and starts it with its data and further flags. */
  restart(name: string, flags: ConfigSources['flags']): Promise<void> {
    this.kill(name);
    const machine = this.#machines.get(name) as Machine;
    this.#machines.set(name, { ...machine, flags: { ...machine.flags, ...flags } });
    return this.start(name);
  }

  /** Gives a copy of the data of a running machine to a new one with the same flags. */
  copy(name: string, clone: string): void {
    const { flags, disk, stores } = this.#machines.get(name) as Machine;
    this.#machines.set(clone, { flags, disk: disk.crash({ kind: 'all' }), stores: stores.crash((unflushed) => unflushed) });
  }

  /** Gives the data of a dead machine to one with another address. */
  rename(name: string, next: string): void {
    this.#machines.set(next, this.#machines.get(name) as Machine);
    this.#machines.delete(name);
  }

  broker(name: string): NonNullable<Machine['running']> {
    const running = this.#machines.get(name)?.running;
    if (running === undefined) throw new Error(`Expected broker ${name} to run, but it does not`);
    return running;
  }

  fleet(name: string): FleetService {
    return this.broker(name).link.service;
  }

  state(name: string, partitionId = 1): State {
    return this.broker(name).member.replicas.byId.get(partitionId)?.state() as State;
  }

  list(name: string): FleetList {
    return this.state(name).fleet.list as FleetList;
  }

  /** Lets time pass until a promise has its result. */
  async run<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settled = promise.finally(() => (isSettled = true));
    settled.catch(() => undefined);
    await this.until(() => isSettled);
    return settled;
  }

  /** The same, and throws if the result is a problem. */
  async ok<T>(promise: Promise<T>): Promise<Exclude<T, Problem>> {
    return accepted(await this.run(promise));
  }

  /** Resolves with the virtual time that it has taken, in milliseconds. */
  async until(isDone: () => boolean): Promise<number> {
    const startMs = this.scheduler.elapsedMs();
    for (let steps = 0; !isDone(); steps++) {
      if (steps === 3_000) throw new Error('Expected a result within a minute of virtual time, but there is none');
      await this.scheduler.runFor(20);
    }
    return this.scheduler.elapsedMs() - startMs;
  }

  /** Resolves with the event or the rejection. */
  async submit<T extends ValueTypeName>(
    name: string,
    partitionId: number,
    valueType: T,
    intent: Intent<T>,
    draft: Partial<Value<T>>,
    key = -1,
  ) {
    const value = (valueTypes[valueType].codec as { complete(given: object): unknown }).complete(draft);
    const answer = await this.run(
      this.broker(name).member.usable.all[partitionId - 1]?.submit({ valueType, intent, key, value } as AnyCommand) as Promise<{
        record?: AnyRecord;
      }>,
    );
    if (answer.record === undefined) throw new Error(`Expected a record, but the answer is ${JSON.stringify(answer)}`);
    return answer.record as Extract<AnyRecord, { valueType: T }>;
  }

  deploy(name: string, ...resources: Value<'DEPLOYMENT'>['resources']) {
    return this.submit(name, 1, 'DEPLOYMENT', 'CREATE', { resources });
  }

  create(name: string, bpmnProcessId: string, variables = {}, partitionId = 2) {
    return this.submit(name, partitionId, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId, variables: JSON.stringify(variables) });
  }

  /** All definitions of a partition, with keys, versions and checksums. */
  definitions(name: string, partitionId = 1): readonly object[] {
    const { definitions, decisions, forms, resources } = this.state(name, partitionId);
    const tables = [definitions.table, decisions.requirements, decisions.table, forms.table, resources.table];
    return tables.flatMap((table) =>
      [...table.entries()].sort(([a], [b]) => a - b).map(([key, { value }]) => ({ ...value, key, resource: undefined })),
    );
  }

  #tuned(given: Parameters<typeof openPartition>[0]): typeof given {
    const options = { ...given, segmentBytes: this.segmentBytes };
    if (!this.deletesLogs) return options;
    return { ...options, exportedPosition: () => Number.MAX_SAFE_INTEGER, replica: given.replica && { ...given.replica, keptLogBytes: 0 } };
  }

  #channel(from: string, { timers }: SimPlatform, addresses: readonly string[]): Channel {
    const channel: Channel = {
      call: (method, request, options) => unaryCall(channel, method, request, options),
      stream: (method, listener, { timeoutMs = 15_000 } = {}) => {
        let isOver = false;
        const ended = (failure?: CallFailure): void => {
          if (!isOver) listener.ended(failure);
          isOver = true;
        };
        // Timers that are due at the same time run in any order.
        const underWay: (() => void)[] = [];
        const later = (run: () => void): void => {
          underWay.push(run);
          timers.schedule(this.linkDelayMs, () => underWay.shift()?.());
        };
        timers.schedule(timeoutMs, () =>
          ended({ code: status.DEADLINE_EXCEEDED, problem: 'no answer', isUnwritten: false, isAnswer: false }),
        );
        const answers: Answers = {
          message: (response) => later(() => isOver || listener.message(method.responseDeserialize(response))),
          ended: (failure) => later(() => ended(failure)),
        };
        let served: Served | undefined;
        const send = (request?: Buffer): void => later(() => (served ??= this.#serve(from, addresses, method.path, answers))(request));
        const nothing = (): void => undefined;
        const write = (request: Parameters<typeof method.requestSerialize>[0]): void => send(Buffer.from(method.requestSerialize(request)));
        return { waitingBytes: 0, write, end: () => send(), pause: nothing, resume: nothing, cancel: nothing };
      },
      reset: () => undefined,
      close: () => undefined,
    };
    return channel;
  }

  #serve(from: string, addresses: readonly string[], path: string, { message, ended }: Answers): Served {
    this.calls.set(path, (this.calls.get(path) ?? 0) + 1);
    const name = addresses.map((address) => address.slice(0, -2)).find((one) => this.#machines.get(one)?.running !== undefined);
    if (name === undefined)
      return () => ended({ code: status.UNAVAILABLE, problem: 'connection refused', isUnwritten: true, isAnswer: false });
    const fail = ({ code, details, statusDetails }: Failure): void =>
      ended({ ...receivedRefusal(code, details, statusDetails), isUnwritten: false, isAnswer: true });
    const broker = this.broker(name);
    const [definition, handler] = broker.methods.get(path) ?? [];
    let call: EventEmitter | undefined;
    return (bytes) => {
      if (this.#machines.get(name)?.running !== broker)
        return ended({ code: status.UNAVAILABLE, problem: 'connection lost', isUnwritten: false, isAnswer: false });
      if (name !== from && (this.unheard.has(from) || this.cutOff.has(from) || this.cutOff.has(name))) return;
      if (definition === undefined || handler === undefined) return fail({ code: status.UNIMPLEMENTED, details: path });
      if (bytes === undefined) return void call?.emit('end');
      if (bytes.length > 4 * 1024 * 1024) return fail({ code: status.RESOURCE_EXHAUSTED, details: 'too large' });
      const request = definition.requestDeserialize(bytes);
      if (call === undefined) {
        const write = (response: unknown): void => message(definition.responseSerialize(response));
        call = Object.assign(new EventEmitter().on('error', fail), { request, write, end: () => ended() });
        handler(call, (failure, response) => {
          if (failure !== null) return fail(failure);
          write(response);
          ended();
        });
      }
      call.emit('data', request);
    };
  }
}

function accepted<T>(result: T): Exclude<T, Problem> {
  if (isProblem(result)) throw new Error(result.problem);
  return result as Exclude<T, Problem>;
}

/** The text of a refusal; that of another result fails any expectation. */
export function problemOf(result: unknown): string {
  return isProblem(result) ? result.problem : 'no problem';
}
