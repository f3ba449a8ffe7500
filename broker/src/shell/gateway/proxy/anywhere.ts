/** Runs a command that any cluster can take. It goes to a second one only if the first has certainly written nothing. */
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import type { CommandRpc } from '../service/command-rpc.ts';
import type { Refusal } from '../service/refusal.ts';
import type { Answered, Clusters, ForwardOptions, ProxiedCluster } from './clusters.ts';
import { isPlainCreate } from './foreign/plain-create.ts';

/** Each cluster is tried at most once. If the list names none that takes the command, a newer list is asked for, once. */
export function sendAnywhere<Request, Response>(
  clusters: Clusters,
  rpc: CommandRpc<Request, Response>,
  request: Request,
  options: ForwardOptions,
  answered: Answered<Response>,
): void {
  const mayBeForeign = isPlainCreate(rpc.operation, request, options.caller);
  let isListNew = false;
  const sendByNewList = (tried: readonly ProxiedCluster[], refusal: () => Refusal): void => {
    if (isListNew) return answered(refusal(), undefined);
    isListNew = true;
    void clusters.refresh().then(() => {
      const other = options.isOver === true ? undefined : clusters.pick(tried, mayBeForeign);
      return other === undefined ? answered(refusal(), undefined) : send(other, tried);
    });
  };
  const send = (cluster: ProxiedCluster, tried: readonly ProxiedCluster[]): void =>
    cluster.forward(rpc, request, options, (result, written) => {
      if (!isProblem<Refusal>(result)) return answered(result, written);
      const all = [...tried, cluster];
      const isClosed = result.reason?.name === 'NO_NEW_INSTANCES';
      const isBusy = result.isUnwritten === true && (result.code === status.UNAVAILABLE || result.code === status.RESOURCE_EXHAUSTED);
      const next = isClosed || isBusy ? clusters.pick(all, mayBeForeign) : otherIfMissing(clusters, result, all, mayBeForeign);
      if (next === undefined || options.isOver === true)
        return isClosed
          ? sendByNewList(all, () => ({ ...result, code: status.UNAVAILABLE, isUnwritten: true }))
          : answered(result, written);
      cluster.counts.failOvers++;
      send(next, all);
    });
  const first = clusters.pick(undefined, mayBeForeign);
  if (first === undefined) sendByNewList([], () => clusters.noneAvailable());
  else send(first, []);
}

/** A cluster that was cut off may not know yet that it lacks a deployment. A foreign one has definitions of its own. */
function otherIfMissing(
  clusters: Clusters,
  { reason }: Refusal,
  tried: readonly ProxiedCluster[],
  mayBeForeign: boolean,
): ProxiedCluster | undefined {
  const home = clusters.home();
  if (reason?.name !== 'DEFINITION_NOT_FOUND' || isProblem<Refusal>(home)) return undefined;
  const others = [home, ...clusters.all.filter(({ entry }) => mayBeForeign && entry.isForeign)];
  return others.find((other) => other.health === 'up' && other.entry.state === 'active' && !tried.includes(other));
}
