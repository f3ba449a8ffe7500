/** A proxy on simulated time, whose clusters answer as a test tells them. For tests. */

import { EventEmitter } from 'node:events';
import type { ServiceDefinition } from '@grpc/grpc-js';
import {
  CreateProcessInstanceRequest,
  type CreateProcessInstanceResponse,
  GatewayService,
  TopologyResponse,
} from '@millrace/proto/gateway';
import { type ClusterProblem, FleetService, ListClustersResponse } from '@millrace/proto/v1/fleet';
import type { FleetEntry, FleetList } from '../../../core/protocol/fleet-list.ts';
import { partitionNumber, wireKey } from '../../../core/protocol/key.ts';
import { status } from '../../../core/protocol/status.ts';
import { clusterEntry, clusterList } from '../../../core/protocol/values/fleet.ts';
import { addForwarding } from '../../api/fleet/forwarding.ts';
import { carriedCommand } from '../../api/server/services.ts';
import { createSeededRandom } from '../../platform/random.ts';
import { createSimPlatform } from '../../platform/simulated/sim-platform.ts';
import { createSimScheduler } from '../../platform/simulated/sim-scheduler.ts';
import { type CallFailure, type Channel, type ChannelStream, unaryCall } from '../fleet/channel.ts';
import { listMessage } from '../fleet/fleet-list.ts';
import { pausedProblem } from '../fleet/remedies.ts';
import { createProcessInstance } from '../service/commands/create-process-instance.ts';
import type { ServiceContext } from '../service/context/gateway-context.ts';
import { submitCommand } from '../service/context/submit.ts';
import type { Refusal } from '../service/requests/refusal.ts';
import { openProxyService, type ProxyContext } from './proxy-context.ts';

export class ScriptedCluster {
  readonly id: number;
  state: 'running' | 'frozen' | 'dead' = 'running';
  revision = 1n;
  silentPartitions: number[] = [];
  uninformedClusters: number[] = [];
  hasLeader = true;
  isPaused = false;
  /** What it reports besides. */
  problems: ClusterProblem[] = [];
  /** What it answers to each command, if not success. */
  refusal: Refusal | undefined;
  /** This many of each two commands get no answer. See {@link ScriptedCluster.release}. */
  holds: 0 | 1 | 2 = 0;
  readonly #held: ((refusal: Refusal | undefined) => void)[] = [];
  /** How often a proxy has moved on to its next address. */
  resets = 0;
  /** The requests of the commands that it has read, and the number of calls and messages of any kind. */
  readonly commands: unknown[] = [];
  contacts = 0;
  stopping = new AbortController();
  readonly breaks = new Set<(reason: string) => void>();

  constructor(id: number) {
    this.id = id;
  }

  kill(): void {
    this.state = 'dead';
    for (const breakCall of [...this.breaks]) breakCall('the connection was lost');
  }

  /** Answers the commands that it holds, and holds no more. */
  release(refusal?: Refusal): void {
    this.holds = 0;
    for (const answer of this.#held.splice(0)) answer(refusal);
  }

  /** The broker that is connected stops as planned, and another one takes the next connection. */
  replaceBroker(): void {
    const { stopping } = this;
    this.stopping = new AbortController();
    stopping.abort();
  }

  get context(): ServiceContext {
    const partition = partitionNumber(this.id, 1);
    const response = { processDefinitionKey: wireKey(partition, 7), processInstanceKey: wireKey(partition, 9), tags: [], positions: [] };
    const submit: ServiceContext['submit'] = (_rpc, request, caller) => {
      this.commands.push(request);
      const answer = (refusal: Refusal | undefined): void =>
        caller.answer(
          (refusal ?? { ...response, key: 1n, bpmnProcessId: 'order', version: 1, tenantId: '' }) as never,
          undefined,
          undefined,
        );
      if (this.commands.length % 2 < this.holds) this.#held.push(answer);
      else answer(this.refusal);
    };
    const brokers = () => [{ alive: true, partitions: this.hasLeader ? [{ role: 'leader' }] : [] }];
    return { submit, shuttingDown: this.stopping.signal, cluster: { clusterId: this.id, brokers } } as unknown as ServiceContext;
  }
}

export class ScriptedFleet {
  readonly scheduler = createSimScheduler(createSeededRandom(1));
  readonly clusters: ScriptedCluster[];
  readonly context: ProxyContext;
  readonly warnings: string[] = [];
  list: FleetList;
  readonly #platform = createSimPlatform(this.scheduler, createSeededRandom(2));

  /** `site`: that of the proxy. */
  constructor(entries: readonly Partial<FleetEntry>[], site?: string) {
    this.clusters = entries.map((_entry, id) => new ScriptedCluster(id));
    const clusters = entries.map((entry, id) => ({
      ...clusterEntry.initial,
      id,
      addresses: [String(id)],
      state: 'active' as const,
      ...entry,
    }));
    this.list = { ...clusterList.initial, fleetId: 'fleet', clusters };
    const log = { info: () => undefined, warn: (_fields: object, text: string) => void this.warnings.push(text), error: () => undefined };
    const seeds = clusters.map(({ addresses }) => ({ site: '', addresses }));
    const openChannel = ([address]: readonly string[]): Channel => this.#channel(this.cluster(Number(address)));
    this.context = openProxyService({
      ...this.#platform,
      log,
      openChannel,
      seeds,
      site,
      silenceMs: 1000,
      isMultiTenant: false,
      timeZone: 'UTC',
    }).context;
  }

  cluster(id: number): ScriptedCluster {
    const cluster = this.clusters[id];
    if (cluster === undefined) throw new Error(`Expected a cluster ${id}, but there is none`);
    return cluster;
  }

  create(request: Partial<CreateProcessInstanceRequest> = {}): Promise<CreateProcessInstanceResponse | Refusal> {
    return submitCommand(createProcessInstance, CreateProcessInstanceRequest.fromPartial(request), this.context);
  }

  /** Creates instances at once, and returns how many commands each cluster has read of them. */
  async spread(count: number): Promise<number[]> {
    const before = this.clusters.map(({ commands }) => commands.length);
    for (let made = 0; made < count; made++) void this.create();
    await this.scheduler.runFor(20);
    return this.clusters.map(({ commands }, id) => commands.length - (before[id] ?? 0));
  }

  #channel(cluster: ScriptedCluster): Channel {
    const open = new Set<(reason: string) => void>();
    const reset = (reason: string): void => [...open].forEach((breakCall) => breakCall(reason));
    const channel: Channel = {
      call: (method, request, options) => unaryCall(channel, method, request, options),
      stream: (method, listener) => {
        const end = (failure?: CallFailure): void => {
          cluster.breaks.delete(breakCall);
          if (open.delete(breakCall)) listener.ended(failure);
        };
        const breakCall = (problem: string): void => end({ code: status.UNAVAILABLE, problem, isUnwritten: false, isAnswer: false });
        open.add(breakCall);
        cluster.breaks.add(breakCall);
        const send = this.#line(
          cluster,
          () => open.has(breakCall),
          () => breakCall('connection refused'),
        );
        const write = (message: never): boolean => (send(() => listener.message(message)), true);
        const call = Object.assign(new EventEmitter(), { write, end: () => send(end) });
        this.#serve(cluster, method.path, call);
        const stream: Pick<ChannelStream<unknown>, 'waitingBytes' | 'write' | 'end'> = {
          waitingBytes: 0,
          write: (request) => (cluster.contacts++, send(() => call.emit('data', request))),
          end: () => send(() => call.emit('end')),
        };
        return stream as ChannelStream<unknown>;
      },
      reset: (reason) => (cluster.resets++, reset(reason)),
      close: () => reset('closed'),
    };
    return channel;
  }

  /** Keeps the order of what is sent, and takes 1 ms. */
  #line(cluster: ScriptedCluster, isOpen: () => boolean, refused: () => void): (arrive: () => void) => void {
    const queue: (() => void)[] = [];
    const next = (): void => {
      if (!isOpen()) return;
      if (cluster.state === 'frozen') this.#platform.timers.schedule(50, next);
      else if (cluster.state === 'dead') refused();
      else queue.shift()?.();
    };
    return (arrive) => {
      queue.push(arrive);
      this.#platform.timers.schedule(1, next);
    };
  }

  #serve(cluster: ScriptedCluster, path: string, call: EventEmitter & { write(message: never): boolean; end(): void }): void {
    const answerWith = (response: () => object): void => void call.on('data', () => (call.write(response() as never), call.end()));
    if (path === GatewayService.topology.path) return answerWith(() => TopologyResponse.create());
    if (path === FleetService.listClusters.path)
      return answerWith(() =>
        ListClustersResponse.fromPartial({
          list: listMessage(this.list),
          reports: [
            {
              clusterId: cluster.id,
              revision: cluster.revision,
              silentPartitions: cluster.silentPartitions,
              uninformedClusters: cluster.uninformedClusters,
              problems: cluster.isPaused ? [{ text: pausedProblem(String(cluster.id)) }] : cluster.problems,
            },
          ],
        }),
      );
    const addService = (_service: ServiceDefinition, handlers: object): void => (handlers as { forward(call: object): void }).forward(call);
    addForwarding({ addService }, cluster.context, carriedCommand);
  }
}
