/**
 * REST operations that show and change the fleet: the list of the clusters behind a proxy. Each is one method of the gRPC service
 * `millrace.v1.Fleet`. The home is the cluster that takes deployments and changes the list. A foreign one speaks only Zeebe's protocol.
 */
import { type ClusterReport, type ListClustersResponse } from '@millrace/proto/v1/fleet';
import { CLUSTERS_MAX } from '../../../../core/protocol/fleet-list.ts';
import { listOfMessage } from '../../../gateway/fleet/fleet-list.ts';
import type { FleetJson, ReportJson } from '../../../gateway/service/admin/fleet-state.ts';
import { fleetWarnings } from '../../../gateway/service/admin/fleet-warnings.ts';
import type { FleetService } from '../../../gateway/service/context/fleet-service.ts';
import { accepted, invalidRequest, RequestError } from '../../http/problem-document.ts';
import { type Operation, type RestContext, type RestRequest, readBody, requesterOf, writeJson } from '../operation.ts';
import { enumValue, flag, integer, list, nullable, object, optional, type Shape, text } from '../shape.ts';

/** Larger numbers do not fit the contract. */
const INT32_MAX = 2 ** 31 - 1;

const decimal: Shape<number> = { schema: { type: 'number' }, read: Number };

const fleet: Shape<FleetJson> = object({
  fromProxy: flag,
  homeId: nullable(integer),
  clusters: list(
    object({
      clusterId: integer,
      addresses: list(text),
      site: text,
      weight: integer,
      state: enumValue(['joining', 'active', 'draining', 'lost']),
      foreign: flag,
      reachable: nullable(flag),
      restored: flag,
      problems: list(text),
      share: nullable(decimal),
      report: nullable(
        object({
          level: integer,
          partitionCount: integer,
          silentPartitions: list(integer),
          behind: flag,
          instancesPerSecond: decimal,
          backlog: integer,
          utilization: object({ cpu: decimal, memory: decimal, disk: decimal }),
          left: object({
            instances: integer,
            messages: integer,
            ids: integer,
            deliveries: integer,
            batchOperations: integer,
            startTimers: integer,
          }),
        }),
      ),
    }),
  ),
});

function fleetJson({ list: message, reports, health, fromProxy }: ListClustersResponse): FleetJson {
  const known = message && listOfMessage(message);
  const others = reports.flatMap(({ problems }) => problems);
  const clusters = (known?.clusters ?? []).map(({ id, addresses, site, weight, state, isForeign, identity, timeline }) => {
    const isOwn = ({ clusterId }: { readonly clusterId: number }): boolean => clusterId === id;
    const [seen, report] = [health.find(isOwn), reports.find(isOwn)];
    return {
      clusterId: id,
      addresses,
      site,
      weight,
      state,
      foreign: isForeign,
      reachable: seen?.reachable ?? null,
      restored: identity !== '' && report?.identity === identity && Number(report.timeline) > timeline,
      problems:
        seen?.reachable === false
          ? [seen.problem]
          : [...new Set([seen?.problem ?? '', ...others.filter(isOwn).map((problem) => problem.text)])].filter(Boolean),
      share: seen?.share ?? null,
      report: report === undefined ? null : reportJson(report, reports),
    };
  });
  return { fromProxy, homeId: known?.homeId ?? null, clusters };
}

function reportJson(report: ClusterReport, all: readonly ClusterReport[]): ReportJson {
  const { level, partitionCount, silentPartitions, instancesPerSecond, backlog, left } = report;
  return {
    level,
    partitionCount,
    silentPartitions,
    behind: all.some(({ revision }) => revision > report.revision),
    instancesPerSecond,
    backlog: Number(backlog),
    utilization: report.utilization ?? { cpu: 0, memory: 0, disk: 0 },
    left: {
      instances: Number(left?.instances ?? 0),
      messages: Number(left?.messages ?? 0),
      ids: Number(left?.ids ?? 0),
      deliveries: Number(left?.deliveries ?? 0),
      batchOperations: Number(left?.batchOperations ?? 0),
      startTimers: Number(left?.startTimers ?? 0),
    },
  };
}

function fleetOf({ gateway: { fleet: service } }: RestContext): FleetService {
  if (service === undefined) throw new RequestError(501, 'NOT_IMPLEMENTED', 'this gateway knows no fleets: ask a proxy or a broker');
  return service;
}

function idOf({ path: { clusterId = '' } }: RestRequest): number {
  if (/^\d{1,2}$/.test(clusterId) && Number(clusterId) < CLUSTERS_MAX) return Number(clusterId);
  throw invalidRequest(`'${clusterId}' in the path is not the id of a cluster: use a number from 0 to ${CLUSTERS_MAX - 1}`);
}

const small: Shape<number> = {
  schema: { type: 'integer', format: 'int32' },
  read(json, at) {
    const value = integer.read(json, at);
    if (Math.abs(value) > INT32_MAX) throw invalidRequest(`'${at}' is ${value}: use a smaller number`);
    return value;
  },
};

const NOTHING = object({});
const loss = object({ abandonArchive: optional(flag) });

/** Returns warnings in a header, because a body would turn the status 204 into 200. */
function warned(warnings: readonly string[]): { readonly headers: Readonly<Record<string, string>> } {
  return { headers: warnings.length === 0 ? {} : { 'millrace-warning': warnings.join(' ') } };
}

/** Describes a change that needs no more than the id. */
function change(id: 'drainCluster' | 'activateCluster' | 'declareClusterLost', name: string, summary: string): Operation {
  const shape: Shape<object> = id === 'declareClusterLost' ? loss : NOTHING;
  return {
    id,
    method: 'POST',
    path: `/clusters/{clusterId}/${name}`,
    summary,
    ...(id === 'declareClusterLost' && { body: loss.schema }),
    run: async (request, bytes, context) => {
      const asked = { ...readBody(shape, bytes), clusterId: idOf(request) };
      const answer = accepted(await fleetOf(context)[id](asked, requesterOf(request)));
      return warned(id === 'declareClusterLost' ? fleetWarnings.declareClusterLost(asked, answer) : []);
    },
  };
}

const addition = object({
  addresses: list(text),
  site: optional(text),
  weight: optional(small),
  foreign: optional(flag),
  foreignId: optional(small),
});
const weighting = object({ weight: small });
const forcing = object({ alone: optional(flag) });
const removal = object({ confirmEmpty: optional(flag) });

export const fleetOperations: readonly Operation[] = [
  {
    id: 'listClusters',
    method: 'GET',
    path: '/clusters',
    summary: 'Returns the clusters of the fleet with their state, health, share and load, and what is left in them.',
    query: { localOnly: { type: 'boolean', description: 'Whether no other cluster is asked. Default: false.' } },
    answer: fleet.schema,
    run: async (request, _body, context) => {
      const localOnly = request.query.get('localOnly') === 'true';
      return { body: writeJson(fleetJson(accepted(await fleetOf(context).listClusters({ localOnly }, requesterOf(request))))) };
    },
  },
  {
    id: 'addCluster',
    method: 'POST',
    path: '/clusters',
    summary: 'Adds a cluster, or replaces the addresses and the site of one in the list.',
    body: addition.schema,
    answer: object({ clusterId: integer }).schema,
    run: async (request, bytes, context) => {
      const { addresses, site = '', foreign = false, ...numbers } = readBody(addition, bytes);
      const cluster = { addresses: [...addresses], site, foreign, ...numbers };
      const added = accepted(await fleetOf(context).addCluster({ cluster }, requesterOf(request)));
      return { ...warned(fleetWarnings.addCluster({ cluster }, added)), body: writeJson({ clusterId: added.clusterId }) };
    },
  },
  {
    id: 'setClusterWeight',
    method: 'POST',
    path: '/clusters/{clusterId}/weight',
    summary: 'Sets the share of new instances that a cluster gets, in proportion to the weights of the others.',
    body: weighting.schema,
    run: async (request, bytes, context) => {
      const asked = { clusterId: idOf(request), ...readBody(weighting, bytes) };
      accepted(await fleetOf(context).setClusterWeight(asked, requesterOf(request)));
      return warned(fleetWarnings.setClusterWeight(asked));
    },
  },
  change('drainCluster', 'drain', 'Stops new instances in a cluster. Running ones go on.'),
  change('activateCluster', 'activation', 'Ends a drain, takes a lost cluster back, or accepts one that was restored from a backup.'),
  {
    id: 'removeCluster',
    method: 'POST',
    path: '/clusters/{clusterId}/removal',
    summary: 'Takes a drained or lost cluster out of the list. A draining foreign one needs confirmEmpty.',
    body: removal.schema,
    run: async (request, bytes, context) => {
      const { confirmEmpty = false } = readBody(removal, bytes);
      accepted(await fleetOf(context).removeCluster({ clusterId: idOf(request), confirmEmpty }, requesterOf(request)));
      return {};
    },
  },
  change('declareClusterLost', 'loss', 'Stops waiting for a cluster. Request, business and message ids that it holds can be used twice.'),
  {
    id: 'forceHome',
    method: 'POST',
    path: '/clusters/{clusterId}/forced-home',
    summary: 'Makes a cluster the home while the present one is down. Deployments that it lacks are deleted.',
    body: forcing.schema,
    run: async (request, bytes, context) => {
      const asked = { clusterId: idOf(request), ...readBody(forcing, bytes) };
      accepted(await fleetOf(context).forceHome(asked, requesterOf(request)));
      return warned(fleetWarnings.forceHome(asked));
    },
  },
];
