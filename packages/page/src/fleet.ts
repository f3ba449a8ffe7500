/**
 * Knows whether the page was served by the proxy of a fleet (several clusters behind one address), and which clusters are missing from the
 * data that the page shows.
 */
import { signal } from '@preact/signals';
import type { MissingCluster } from '../../../broker/src/shell/downstream/read-model/queries.ts';

/** What has served the page. `member`: a broker whose cluster is in a fleet. Undefined until it is known. */
export const server = signal<'proxy' | 'member' | 'alone' | undefined>(undefined);

/** Ordered by id. */
export const missingClusters = signal<readonly MissingCluster[]>([]);

/** How long a cluster that an answer lacked stays listed as missing, in milliseconds. Each view repeats its queries before that. */
const SHOWN_MS = 6_000;

/**
 * The clusters that the proxy cannot reach, from its latest change event. A cluster that it reaches can still be missing from an answer.
 */
let unreached: readonly MissingCluster[] = [];
const inAnswers = new Map<number, { readonly missing: MissingCluster; readonly atMs: number }>();

export function noteUnreached(missing: readonly MissingCluster[] = []): void {
  for (const { clusterId } of unreached) inAnswers.delete(clusterId);
  unreached = missing;
  noteMissing([]);
}

/** Notes what one answer lacked. An answer that needed only one cluster says nothing about the others. */
export function noteMissing(clusters: readonly MissingCluster[] = []): void {
  const nowMs = Date.now();
  for (const missing of clusters) inAnswers.set(missing.clusterId, { missing, atMs: nowMs });
  const recent = [...inAnswers.values()].flatMap(({ missing, atMs }) => (nowMs - atMs < SHOWN_MS ? [missing] : []));
  const byId = new Map([...recent, ...unreached].map((missing) => [missing.clusterId, missing]));
  const all = [...byId.values()].sort((left, right) => left.clusterId - right.clusterId);
  if (JSON.stringify(all) !== JSON.stringify(missingClusters.peek())) missingClusters.value = all;
}
