/** How far an upgrade is. `millrace status` and the web page say the same. */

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
