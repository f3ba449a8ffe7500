/**
 * Adds to the response of a risky change of a fleet what work it can lose or repeat. The command line asks first, but API callers see only
 * this.
 */
import type { AddClusterRequest, AddClusterResponse, ClusterList, ForceHomeRequest } from '@millrace/proto/v1/fleet';
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { FleetService, ListAfterwards } from '../context/fleet-service.ts';
import type { Refusal } from '../requests/refusal.ts';
import { costOfForeign, costOfParting, risksOfForce, risksOfLoss, ZERO_WEIGHT } from './fleet-consequences.ts';

interface ClusterChange {
  readonly clusterId: number;
}

const isForeign = (list: ClusterList | undefined, id: number): boolean => list?.clusters.find((one) => one.id === id)?.foreign === true;

/** The sentences for each risky change that has succeeded. */
export const fleetWarnings = {
  foundFleet: (_: unknown, { list }: ListAfterwards): readonly string[] =>
    list?.clusters.flatMap(({ id, foreign }) => (foreign ? costOfForeign(id, id !== 0) : [])) ?? [],
  addCluster: ({ cluster }: AddClusterRequest, { list, clusterId: id }: AddClusterResponse): readonly string[] =>
    isForeign(list, id) ? costOfForeign(id, cluster?.foreignId !== undefined) : [],
  setClusterWeight: ({ clusterId: id, weight }: ClusterChange & { readonly weight: number }): readonly string[] =>
    weight === 0 ? [`Cluster ${id} has the weight 0; ${ZERO_WEIGHT}.`] : [],
  declareClusterLost: ({ clusterId: id }: ClusterChange, { list }: ListAfterwards): readonly string[] => [
    `Cluster ${id} is declared lost.`,
    ...risksOfLoss(id, isForeign(list, id)),
  ],
  forceHome: ({ clusterId: id, alone }: ForceHomeRequest): readonly string[] =>
    alone === true
      ? costOfParting(id)
      : [
          `Cluster ${id} is the home by force.`,
          ...risksOfForce(id),
          'A timer start event can fire twice, and a former home that is only cut off goes on: stop it if you can.',
          `Suspensions and job limits are those that cluster ${id} has.`,
        ],
};

/** The same service, which writes these warnings to the log and adds them to its responses. */
export function withWarnings(service: FleetService, log: Logger): FleetService {
  const warning =
    <Request, Requester, Response extends ListAfterwards>(
      change: (request: Request, requester: Requester) => Promise<Response | Refusal>,
      warningsOf: (request: Request, response: Response) => readonly string[],
    ) =>
    async (request: Request, requester: Requester): Promise<Response | Refusal> => {
      const response = await change(request, requester);
      if (isProblem(response)) return response;
      const text = warningsOf(request, response).join(' ');
      if (text === '') return response;
      log.warn({}, text);
      return { ...response, warning: text };
    };
  return {
    ...service,
    foundFleet: warning(service.foundFleet, fleetWarnings.foundFleet),
    addCluster: warning(service.addCluster, fleetWarnings.addCluster),
    setClusterWeight: warning(service.setClusterWeight, fleetWarnings.setClusterWeight),
    declareClusterLost: warning(service.declareClusterLost, fleetWarnings.declareClusterLost),
    forceHome: warning(service.forceHome, fleetWarnings.forceHome),
  };
}
