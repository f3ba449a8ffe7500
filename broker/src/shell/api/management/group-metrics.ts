/** Metrics of the cluster as a group: whether each partition has a leader, which members follow, and how the clocks compare. */

import { Gauge, type Registry } from '@prometheus-io/client';
import { criticalZones } from '../../cluster/plan/zones.ts';
import type { ReplicaView } from '../../gateway/service/context/gateway-context.ts';
import type { ManagementView } from './page-request.ts';

type Member = ReplicaView & { readonly broker: number; readonly zone: string };
type Sample = readonly [labels: Readonly<Record<string, number | string>>, value: number];

interface GroupGauge {
  readonly help: string;
  readonly labelNames: readonly string[];
  samples(view: ManagementView): readonly Sample[];
}

const gauges: Readonly<Record<string, GroupGauge>> = {
  clock_offset_seconds: {
    help: 'The clock of this broker minus that of the majority of the brokers; NaN until they were compared',
    labelNames: [],
    samples: ({ groups }) => [[{}, (groups?.clockOffsetMs() ?? Number.NaN) / 1000]],
  },
  feature_level: {
    help: 'The current feature level of the cluster, as seen by this member',
    labelNames: [],
    samples: ({ cluster }) => [[{}, cluster.upgrade?.level ?? 0]],
  },
  feature_level_supported: {
    help: 'The highest feature level that the build of this member supports',
    labelNames: [],
    samples: ({ cluster }) => [[{}, cluster.upgrade?.builds()[0]?.levelMax ?? 0]],
  },
  build_info: {
    help: 'Always 1; the label names the version, the engine and the time zone rules of this member',
    labelNames: ['build'],
    samples: ({ cluster }) => [[{ build: cluster.upgrade?.builds()[0]?.build ?? '' }, 1]],
  },
  partition_has_leader: {
    help: '1 when this broker knows a leader of the partition, whether it has a replica or not',
    labelNames: ['partition'],
    samples: ({ groups }) => [...(groups?.leaders() ?? [])].map(([partition, isLed]) => [{ partition }, Number(isLed)]),
  },
  partition_voters: ofLocalPartitions(
    'Voting replicas of the partition, including those that are down',
    (members) => members.filter(hasVote).length,
  ),
  partition_working_voters: ofLocalPartitions(
    'Voting replicas that are up and follow the leader, including the leader',
    (members) => members.filter(works).length,
  ),
  partition_missing_replicas: ofLocalPartitions(
    'How many working voting replicas the partition is short of its replication factor',
    (members, wanted) => Math.max(0, wanted - members.filter(works).length),
  ),
  partition_critical_zones: ofLocalPartitions(
    "Zones that have half of the partition's voters or more, so that their loss would stop it",
    (members) => criticalZones(members.filter(hasVote).map(({ broker, zone }) => ({ nodeId: broker, zone }))).length,
  ),
  replica_following: ofFollowers('1 when the replica stores what the leader sends', ({ isFollowing }) =>
    isFollowing === undefined ? undefined : Number(isFollowing),
  ),
  replica_behind_records: ofFollowers("Records of the leader's log that the replica has not stored", ({ behindRecords }) => behindRecords),
};

export function addGroupMetrics(registry: Registry, view: ManagementView): void {
  for (const [name, { help, labelNames, samples }] of Object.entries(gauges))
    new Gauge({
      name: `millrace_${name}`,
      help,
      labelNames,
      registers: [registry],
      collect() {
        this.reset();
        for (const [labels, value] of samples(view)) this.set(labels, value);
      },
    });
}

function hasVote({ role }: Member): boolean {
  return role !== 'learner';
}

function works(member: Member): boolean {
  return hasVote(member) && member.isFollowing !== false;
}

function membersOf({ groups, cluster }: ManagementView): readonly Member[] {
  const brokers = groups?.members() ?? cluster.brokers();
  return brokers.flatMap(({ nodeId, location, partitions }) =>
    partitions.map((replica) => ({ ...replica, broker: nodeId, zone: location?.zone ?? '' })),
  );
}

/** A gauge with a value for each partition that this broker has a replica of. */
function ofLocalPartitions(help: string, value: (members: readonly Member[], wanted: number) => number): GroupGauge {
  const samples = (view: ManagementView): readonly Sample[] => {
    const [members, wanted] = [membersOf(view), view.cluster.replicationFactor];
    return view.partitions().map(({ id }) => [
      { partition: id },
      value(
        members.filter((member) => member.id === id),
        wanted,
      ),
    ]);
  };
  return { help, labelNames: ['partition'], samples };
}

/** A gauge with a value for each other member of the partitions that this broker leads. */
function ofFollowers(help: string, value: (member: Member) => number | undefined): GroupGauge {
  const samples = (view: ManagementView): readonly Sample[] => {
    const led = new Set(view.partitions().flatMap((partition) => (partition.status().role === 'leader' ? partition.id : [])));
    return membersOf(view).flatMap((member): readonly Sample[] => {
      const found = led.has(member.id) && member.broker !== view.cluster.nodeId ? value(member) : undefined;
      return found === undefined ? [] : [[{ partition: member.id, broker: member.broker }, found]];
    });
  };
  return { help: `${help}; reported by the leader`, labelNames: ['partition', 'broker'], samples };
}
