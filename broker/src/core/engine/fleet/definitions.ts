/**
 * What the home does after a deployment or a deletion. The home is the one cluster of a fleet that takes deployments, fires timer start
 * events and changes the list of clusters. It raises the revision of its definitions, upon which its broker copies the change to the other
 * clusters, and the answer to the client waits for that.
 */
import { isLinked } from '../../protocol/fleet-list.ts';
import type { AnyRecord, RecordOf } from '../../protocol/record.ts';
import type { ValueTypeName } from '../../protocol/value-types.ts';
import type { Processing } from '../processing/processing.ts';
import { answerWhenDistributed } from '../routing/distribution.ts';
import { changeFleet } from './change.ts';

/** A deployment is answered after this time even if a cluster lacks it. By then, every proxy knows which one does. Milliseconds. */
const COPY_WAIT_MS = 2_000;

/** Raises the revision. It is a key, so it is above the keys of all definitions. */
export function definitionsChanged(p: Processing): void {
  if (p.state.fleet.list === undefined) return;
  const revision = p.nextKey();
  changeFleet(p, { revision, knownRevision: revision });
}

/** Answers when all partitions of all clusters have the present definitions, or after {@link COPY_WAIT_MS}. */
export function answerWhenCopied<T extends ValueTypeName>(p: Processing, record: RecordOf<T>): void {
  const { value } = p.state.fleet;
  const { requestId } = p.command;
  if (requestId <= 0 || !value?.list.clusters.some((entry) => entry.id !== value.list.homeId && isLinked(entry)))
    return answerWhenDistributed(p, record);
  const { revision } = value;
  const distributionKey = p.state.distributions.newest() ?? 0;
  p.awaitedDistributions.add({ requestId, distributionKey, revision, record: record as unknown as AnyRecord });
  p.sendLater(COPY_WAIT_MS, 'FLEET', 'RELEASE', { revision });
  p.effects.push({ kind: 'fleetChanged', isAwaited: true });
}
