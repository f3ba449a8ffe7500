/**
 * Summarizes a rolling upgrade for `millrace status` and the web page: which members run which build, and whether the feature level (the
 * formats that the cluster may write) can be raised.
 */

/** The software of a broker or gateway. */
interface MemberBuild {
  readonly member: string;
  readonly build: string;
  readonly levelMax: number;
  readonly alive: boolean;
}

export interface UpgradeState {
  /** The members of each build, by its id. */
  readonly membersOf: ReadonlyMap<string, readonly string[]>;
  /** The level that `millrace admin finalize` would raise the cluster to now; undefined if it would not. */
  readonly nextLevel: number | undefined;
}

export function upgradeState(level: number, builds: readonly MemberBuild[]): UpgradeState {
  const membersOf = new Map<string, string[]>();
  for (const { build, member } of builds) membersOf.set(build, [...(membersOf.get(build) ?? []), member]);
  const highest = Math.max(level, ...builds.map(({ levelMax }) => levelMax));
  const isReady = highest > level && builds.every(({ alive, levelMax }) => alive && levelMax === highest);
  return { membersOf, nextLevel: isReady ? highest : undefined };
}
