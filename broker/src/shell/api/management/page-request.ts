/** Types that all management pages share, and the function that sends a JSON response. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ArchiveStatus } from '../../downstream/archive/writing/partition-archiver.ts';
import type { ReadModel } from '../../downstream/read-model/queries.ts';
import type { ExporterHost } from '../../gateway/service/admin/exporters.ts';
import type { Caller } from '../../gateway/service/authorization/caller.ts';
import type { BrokerView, GatewayContext, ServiceContext } from '../../gateway/service/context/gateway-context.ts';
import type { JobWaits } from '../../partition/replica/jobs/job-waits.ts';
import type { Partition } from '../../partition/replica/partition.ts';
import type { Clock } from '../../platform/clock.ts';
import type { HealthComponent } from '../../platform/health-component.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Access } from '../access/access.ts';
import type { SecurityView } from '../access/security-files.ts';
import { RequestError } from '../http/problem-document.ts';

export type Component = HealthComponent;

/** The Raft groups of the partitions as this broker sees them: which have a leader, their members, and this broker's clock offset. */
interface GroupsView {
  refresh(): Promise<void>;
  leaders(): ReadonlyMap<number, boolean>;
  members(): readonly BrokerView[];
  clockOffsetMs(): number | undefined;
}

/** The state of a broker or a proxy as the pages see it. The functions return the current values. */
export interface ProcessView {
  readonly groups?: GroupsView;
  /** Undefined until the process has started. */
  security?(): SecurityView | undefined;
  /** The gateway and the partitions, or the clusters. */
  components(): readonly Component[];
  /** Whether all partitions have recovered and the gateway has been started. */
  started(): boolean;
  /** The service layer. Undefined until the gateway has been started. */
  gateway(): ServiceContext | undefined;
  /** Port of the web page and the REST API. Undefined until it is open. */
  restPort(): number | undefined;
  /** Whether that port is encrypted. */
  readonly isRestEncrypted?: boolean;
  /** Asks who calls. Undefined: everybody may see everything. */
  readonly access?: Access | undefined;
  /** Further names by which browsers may call the server. */
  readonly allowedHosts?: readonly string[];
  /** Whether credentials for this port would cross a network without TLS. They are then accepted only on loopback. */
  readonly isUnprotected?: boolean;
  readonly clock: Clock;
  readonly log?: Logger;
}

/** A {@link ProcessView} with the additions that only a member of a cluster has. */
export interface ManagementView extends ProcessView, ExporterHost {
  /** The archive of the partitions that this broker leads. */
  archive?(): readonly ArchiveStatus[];
  partitions(): readonly Partition[];
  /** Undefined without a read model, and until it is open. */
  readModel(): ReadModel | undefined;
  readonly jobWaits?: JobWaits;
  /** Runs that have ended as failed while this broker led their partitions, by job type. */
  readonly failedRuns?: ReadonlyMap<string, number>;
  /** By job type, how often a job was postponed because the worker could not continue its journal of durable steps. */
  readonly unfitJobs?: ReadonlyMap<string, number>;
  /** Counters of a partition. */
  partitionMetrics(id: number): Readonly<Record<string, number>>;
  gateway(): GatewayContext | undefined;
}

/** A request for a page, with everything that the page needs for its response. */
export interface PageRequest<View extends ProcessView = ManagementView> {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly url: URL;
  readonly view: View;
  /** Undefined: the broker does not ask who calls, or the page is open to all. */
  readonly caller: Caller | undefined;
  /** Whether metrics that name processes are for this caller. */
  readonly showsProcesses: boolean;
  /** Aborts when the server is closed, or the caller's credentials have expired or their rights have changed. */
  readonly closing: AbortSignal;
}

/** Sends a JSON object and ends the response. */
export function answerJson(response: ServerResponse, statusCode: number, body: object): void {
  response.writeHead(statusCode, { 'content-type': 'application/json; charset=utf-8', 'cache-control': 'no-store' });
  response.end(`${JSON.stringify(body)}\n`);
}

/** Returns the service layer. Throws a RequestError while the broker starts. */
export function startedGateway({ view }: PageRequest<ProcessView>): ServiceContext {
  const gateway = view.gateway();
  if (gateway === undefined) throw new RequestError(503, 'UNAVAILABLE', 'the broker is starting: retry when it is ready');
  return gateway;
}

/** The partitions that this broker leads. Metrics count only those, so that the sum over all brokers is right. */
export function ledPartitions(view: ManagementView): readonly number[] {
  return view.partitions().flatMap((partition) => (partition.status().role === 'leader' ? [partition.number] : []));
}
