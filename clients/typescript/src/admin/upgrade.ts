/**
 * Types for rolling upgrades. A cluster's feature level decides which records and formats it may write. Once every member runs the new
 * build, finalizing the upgrade raises the level.
 */

/** The software of a broker, or of a gateway that runs alone. */
export interface MemberBuild {
  /** The node id of a broker, or the name of a gateway. */
  readonly member: string;
  /** Names the version, the engine and the rules of time zones. */
  readonly build: string;
  /** The lowest and the highest feature level that it supports. */
  readonly levelMin: number;
  readonly levelMax: number;
  readonly alive: boolean;
}

/** Which feature level the cluster shall have. */
export interface FinalizeUpgradeRequest {
  /** Default: the highest level that a member supports. */
  readonly level?: number | undefined;
  /** Only checks the members. Default false. */
  readonly dryRun?: boolean | undefined;
}
