/** Operations about the cluster: topology, status, clock, and who the caller is. */

import type { ClockMove, ServiceContext } from '../../../gateway/service/context/gateway-context.ts';
import { operations } from '../../../gateway/service/operations/operations.ts';
import { DEFAULT_TENANT } from '../../../gateway/service/requests/request-fields.ts';
import { POSITION_HEADER } from '../../http/position-header.ts';
import { accepted, RequestError } from '../../http/problem-document.ts';
import { actorOf, type Operation, type RestReply, type RestRequest, readBody, requesterOf, writeJson } from '../operation.ts';
import { document, enumValue, flag, integer, list, nullable, object, text } from '../shape.ts';

const partition = object({
  partitionId: integer,
  role: enumValue(['leader', 'follower', 'inactive']),
  health: enumValue(['healthy', 'unhealthy', 'dead']),
  state: text,
});

const topology = object({
  brokers: list(object({ nodeId: integer, brokerId: text, host: text, port: integer, version: text, partitions: list(partition) })),
  clusterId: nullable(text),
  clusterSize: integer,
  partitionsCount: integer,
  replicationFactor: integer,
  gatewayVersion: text,
  lastCompletedChangeId: text,
});

function describeCluster({ cluster }: ServiceContext): object {
  return {
    brokers: cluster.brokers().map((broker) => ({
      nodeId: broker.nodeId,
      brokerId: String(broker.nodeId),
      host: broker.host,
      port: broker.internalPort,
      version: broker.version,
      partitions: broker.partitions.map(({ id, role, health }) => ({ partitionId: id, role, health, state: 'active' })),
    })),
    clusterId: String(cluster.clusterId),
    clusterSize: cluster.clusterSize,
    partitionsCount: cluster.partitionCount,
    replicationFactor: cluster.replicationFactor,
    gatewayVersion: cluster.version,
    // Changes of the topology have no ids here.
    lastCompletedChangeId: '-1',
  };
}

/** Whether at least one partition has a healthy leader, so that commands can succeed. */
function isReady({ cluster, shuttingDown }: ServiceContext): boolean {
  if (shuttingDown.aborted) return false;
  return cluster.brokers().some(({ partitions }) => partitions.some(({ role, health }) => role === 'leader' && health === 'healthy'));
}

/** Moves the clock. The answer comes when every partition has recorded the move. */
async function move(to: ClockMove, request: RestRequest, gateway: ServiceContext): Promise<RestReply> {
  const moved = accepted(await gateway.moveClock(to, requesterOf(request)));
  return { headers: { [POSITION_HEADER]: moved.positions.map(({ partitionId, position }) => `${partitionId}=${position}`).join(',') } };
}

const pinBody = object({ timestamp: integer });

export const clusterOperations: readonly Operation[] = [
  {
    id: 'getTopology',
    method: 'GET',
    path: '/topology',
    summary: 'Returns the brokers with their partitions.',
    answer: topology.schema,
    run: (_request, _body, { gateway }) => ({ body: writeJson(describeCluster(gateway)) }),
  },
  {
    id: 'getStatus',
    method: 'GET',
    path: '/status',
    summary: 'Answers 204 if a partition has a healthy leader, else 503.',
    run: (_request, _body, { gateway }) => {
      if (isReady(gateway)) return {};
      throw new RequestError(503, 'UNAVAILABLE', 'no partition has a healthy leader');
    },
  },
  {
    id: 'getLicense',
    method: 'GET',
    path: '/license',
    summary: 'Returns the kind of licence. Millrace is open source and needs none.',
    answer: object({ validLicense: flag, licenseType: text, isCommercial: flag, expiresAt: nullable(text) }).schema,
    run: () => ({ body: writeJson({ validLicense: true, licenseType: 'apache-2.0', isCommercial: false, expiresAt: null }) }),
  },
  {
    id: 'getAuthentication',
    method: 'GET',
    path: '/authentication/me',
    summary: 'Returns the name of the caller, if the broker or a proxy has authenticated it.',
    answer: object({
      username: text,
      displayName: nullable(text),
      email: nullable(text),
      authorizedComponents: list(text),
      tenants: list(object({ tenantId: text, name: text, description: nullable(text) })),
      groups: list(text),
      roles: list(text),
      salesPlanType: nullable(text),
      c8Links: document,
      canLogout: flag,
    }).schema,
    run: (request) => ({
      body: writeJson({
        username: actorOf(request) ?? 'anonymous',
        displayName: null,
        email: null,
        authorizedComponents: ['*'],
        tenants: tenantsOf(request).map((tenantId) => ({ tenantId, name: tenantId, description: null })),
        groups: request.caller?.groups ?? [],
        roles: [],
        salesPlanType: null,
        c8Links: {},
        canLogout: request.caller?.proof === 'session',
      }),
    }),
  },
  {
    id: 'pinClock',
    method: 'PUT',
    path: '/clock',
    summary: 'Stops the clock at an instant, milliseconds since 1970. Only with --clock controlled.',
    body: pinBody.schema,
    run: (request, body, { gateway }) => move({ kind: 'PIN', atMs: readBody(pinBody, body).timestamp }, request, gateway),
  },
  {
    id: 'resetClock',
    method: 'POST',
    path: '/clock/reset',
    summary: 'Lets the clock run with the clock of the system again. Only with --clock controlled.',
    run: (request, _body, { gateway }) => move({ kind: 'RESET' }, request, gateway),
  },
];

/** The tenants that the rules of `--access` name for a caller. */
function tenantsOf({ caller }: RestRequest): readonly string[] {
  return caller?.grant(operations.searchProcessInstances).tenantIds ?? [DEFAULT_TENANT];
}
