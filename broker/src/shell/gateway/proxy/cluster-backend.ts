/** How a proxy talks to one cluster: to one of ours by the stream of commands, to a foreign one by Zeebe's protocol. */
import type { Refusal } from '../service/requests/refusal.ts';
import type { ProxiedCluster } from './clusters.ts';

/** Learns what the probes and answers of a cluster say about its health. */
export interface HealthSigns {
  /** The cluster has answered. `isLeaderless` is undefined if the answer does not tell. */
  received(isLeaderless?: boolean): void;
  /** A probe has failed. */
  failed(reason: string): void;
}

export interface ClusterBackend extends Pick<ProxiedCluster, 'forward' | 'foreignJobs'> {
  /** Asks for a sign of life. */
  probe(): void;
  /** Answers the commands that still wait to be sent. */
  refuseWaiting(refusal: Refusal): void;
  /** Reports no more health signs, and calls `done` when the commands that were sent are answered. */
  retire(done: () => void): void;
}
