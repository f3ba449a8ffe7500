/** Shows the brokers of the cluster and the state of their partitions. */
import { clusterState } from '../../gateway/service/admin/cluster-state.ts';
import { answerJson, type PageRequest } from './page-request.ts';

/** Responds with the state of all replicas. */
export async function answerCluster({ response, view }: PageRequest): Promise<void> {
  answerJson(response, 200, await clusterState(view.cluster));
}
