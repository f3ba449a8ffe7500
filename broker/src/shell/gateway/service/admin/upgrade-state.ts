/** How far an upgrade is. `millrace status` and the web page say the same. */
import type { MemberBuild } from '../../../cluster/upgrade/feature-level.ts';

export interface UpgradeState {
  /** The members of each build, by its id. */
  readonly membersOf: ReadonlyMap<string, readonly string[]>;
  /** The level that `millrace admin finalize` would raise the cluster to now; undefined if it would not. */
  readonly nextLevel: number | undefined;
}

export function upgradeState(level: number, builds: readonly Pick<MemberBuild, 'member' | 'build' | 'levelMax' | 'alive'>[]): UpgradeState {
  const membersOf = new Map<string, string[]>();
  for (const { build, member } of builds) membersOf.set(build, [...(membersOf.get(build) ?? []), member]);
  const highest = Math.max(level, ...builds.map(({ levelMax }) => levelMax));
  const isReady = highest > level && builds.every(({ alive, levelMax }) => alive && levelMax === highest);
  return { membersOf, nextLevel: isReady ? highest : undefined };
}
