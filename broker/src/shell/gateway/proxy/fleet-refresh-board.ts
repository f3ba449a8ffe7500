/** Lets only one proxy refresh a login session. Proxies do not know each other, so they agree at the fleet's home cluster. */
import { isProblem } from '../../../core/protocol/problem.ts';
import { SessionsService } from '../../../gen/proto/millrace/fleet/v1/queries.ts';
import type { PostRefresh } from '../service/authorization/refresh-board.ts';
import type { Refusal } from '../service/requests/refusal.ts';
import { callCluster } from './cluster-calls.ts';
import type { Clusters } from './clusters.ts';

export function fleetRefreshBoard(clusters: Clusters): PostRefresh {
  return async (note) => {
    const state = await callCluster(clusters.home(), SessionsService.postRefresh, note, undefined);
    return isProblem<Refusal>(state) ? undefined : state;
  };
}
