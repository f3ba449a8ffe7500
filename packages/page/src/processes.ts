/** All versions of a process together. */
import type { Statistics } from './api.ts';

type Version = Statistics['processInstances']['item'];

export interface Process {
  readonly processDefinitionId: string;
  readonly tenantId: string;
  readonly name: string;
  /** The latest version. */
  readonly version: number;
  readonly processDefinitionKey: string;
  readonly running: number;
  readonly incidents: number;
  readonly suspended: number;
  /** The latest first. */
  readonly versions: readonly Version[];
}

/** Groups versions by process. Those with the most incidents come first, then those with the most instances. */
export function processesOf(definitions: readonly Version[]): readonly Process[] {
  const groups = Map.groupBy(definitions, ({ processDefinitionId, tenantId }) => `${tenantId} ${processDefinitionId}`);
  return [...groups.values()]
    .flatMap((group): readonly Process[] => {
      const versions = group.toSorted((left, right) => right.processDefinitionVersion - left.processDefinitionVersion);
      const [latest] = versions;
      if (latest === undefined) return [];
      const { processDefinitionId, processDefinitionKey, processDefinitionName, processDefinitionVersion: version } = latest;
      const running = versions.reduce((sum, { activeInstancesWithoutIncidentCount }) => sum + activeInstancesWithoutIncidentCount, 0);
      const incidents = versions.reduce((sum, { activeInstancesWithIncidentCount }) => sum + activeInstancesWithIncidentCount, 0);
      return [
        {
          processDefinitionId,
          tenantId: latest.tenantId,
          name: processDefinitionName ?? processDefinitionId,
          version,
          processDefinitionKey,
          running,
          incidents,
          suspended: versions.reduce((sum, { suspendedInstancesCount }) => sum + suspendedInstancesCount, 0),
          versions,
        },
      ];
    })
    .sort((left, right) => right.incidents - left.incidents || right.running - left.running || left.name.localeCompare(right.name));
}
