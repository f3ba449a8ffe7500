/** The JSON form of a fleet's clusters, for the REST API and the web page. It mirrors `FleetState` of the TypeScript client. */

export interface FleetJson {
  readonly fromProxy: boolean;
  readonly homeId: number | null;
  readonly clusters: readonly {
    readonly clusterId: number;
    readonly addresses: readonly string[];
    readonly site: string;
    readonly weight: number;
    readonly state: 'joining' | 'active' | 'draining' | 'lost';
    readonly foreign: boolean;
    readonly reachable: boolean | null;
    /** It was restored from a backup, and the fleet has not accepted that yet. */
    readonly restored: boolean;
    readonly problems: readonly string[];
    readonly share: number | null;
    readonly report: ReportJson | null;
  }[];
}

export interface ReportJson {
  readonly level: number;
  readonly partitionCount: number;
  readonly silentPartitions: readonly number[];
  readonly behind: boolean;
  readonly instancesPerSecond: number;
  readonly backlog: number;
  readonly utilization: Readonly<Record<'cpu' | 'memory' | 'disk', number>>;
  readonly left: Readonly<Record<'instances' | 'messages' | 'ids' | 'deliveries' | 'batchOperations' | 'startTimers', number>>;
}
