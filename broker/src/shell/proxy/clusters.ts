/** The clusters that a proxy knows. All parts of the proxy reach them through these types. */
import type { FleetEntry } from '../../core/protocol/fleet-list.ts';
import type { Channel } from '../fleet/channel.ts';
import type { Cancel } from '../platform/timers.ts';
import type { CommandRpc } from '../service/command-rpc.ts';
import type { Refusal } from '../service/refusal.ts';
import type { Requester, WrittenCommand } from '../service/submit.ts';
import type { DefinitionKeys } from './definition-keys.ts';

/** How a proxy judges a cluster. `silent`: it is connected, and does not answer. `down`: it cannot be reached, or has no leader. */
export type ClusterHealth = 'up' | 'silent' | 'down';

/** What goes to a cluster with a command. */
export interface ForwardOptions extends Requester {
  /** The era in which the cluster was chosen for the text of the command. */
  readonly era?: number | undefined;
  /** The cluster runs the command only if it holds its text. */
  readonly onlyIfHeld?: boolean | undefined;
}

/** Gets the one answer to a command. A refusal with `isUnwritten` has certainly changed nothing. */
export type Answered<Response> = (result: Response | Refusal, written: WrittenCommand | undefined) => void;

/** One cluster behind the proxy. The object stays the same while the cluster is in the list. */
export interface ProxiedCluster {
  /** From 0 to 15, as in the upper bits of keys. */
  readonly id: number;
  /** Its entry in the newest list. */
  readonly entry: FleetEntry;
  /** Only a cluster that is `up` gets calls; the others get probes. */
  readonly health: ClusterHealth;
  /** Its calls end with UNAVAILABLE when the cluster falls silent. */
  readonly channel: Channel;
  readonly definitionKeys: DefinitionKeys;
  /** Why the cluster gets no calls, as a refusal that names it. Undefined if it is up. */
  readonly unavailable: Refusal | undefined;
  /**
   * Runs a command in this cluster. Request and response have the definition keys of the fleet. A cluster that is not up
   * refuses at once, with `isUnwritten`.
   */
  forward<Request, Response>(
    rpc: CommandRpc<Request, Response>,
    request: Request,
    options: ForwardOptions,
    answered: Answered<Response>,
  ): void;
}

export interface Clusters {
  /** Ordered by id. A change makes a new array. */
  readonly all: readonly ProxiedCluster[];
  /** The cluster that decides about deployments and the list. */
  home(): ProxiedCluster | Refusal;
  ofId(id: number): ProxiedCluster | Refusal;
  /** The cluster that has issued a key. */
  ofKey(key: bigint): ProxiedCluster | Refusal;
  /** Chooses a cluster for new work, by weight and the own site first, among those that are active, up and not `tried`. */
  pick(tried?: readonly ProxiedCluster[]): ProxiedCluster | undefined;
  /** Asks the clusters that are up for their list, and resolves when they have answered or failed. Calls share one round. */
  refresh(): Promise<void>;
  /** Calls `changed` after the list, or the health of a cluster, has changed. */
  onChange(changed: () => void): Cancel;
}
