/**
 * The lines of `millrace status` about a rolling upgrade: the builds that the members run, and the feature level, which says what formats
 * the cluster may write.
 */
import type { ClusterState } from '@millrace/client';
import { upgradeState } from '../summaries/upgrade-state.ts';

/** Empty for a gateway that is not one of Millrace. */
export function describeBuilds(state: ClusterState | undefined): string {
  const { featureLevel = 0, builds = [] } = state ?? {};
  if (featureLevel === 0) return '';
  const { membersOf, nextLevel } = upgradeState(featureLevel, builds);
  const [only] = membersOf.keys();
  const lines =
    membersOf.size === 1
      ? [`feature level ${featureLevel}, build ${only}`]
      : [
          `feature level ${featureLevel}, ${membersOf.size} builds: calls take longer until all brokers have the same`,
          ...[...membersOf].map(([build, members]) => `  build ${build}: ${members.join(', ')}`),
        ];
  if (nextLevel !== undefined) lines.push(`all members support level ${nextLevel}: 'millrace admin finalize' raises it`);
  return `${lines.join('\n')}\n`;
}
