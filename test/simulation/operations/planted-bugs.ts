/** Bugs that the stories must find, each by the invariant that is about it. */

import type { DataFolder } from '../../../broker/src/app/data-folder.ts';
import { RaftNode } from '../../../broker/src/core/raft/node.ts';
import { Raft } from '../../../broker/src/core/raft/raft.ts';
import type { Packet } from '../../../broker/src/core/raft/types.ts';
import { ClockWatch } from '../../../broker/src/shell/cluster/clocks/clock-watch.ts';
import { ClusterIdentity } from '../../../broker/src/shell/cluster/cluster-identity.ts';
import { ClusterMember } from '../../../broker/src/shell/cluster/cluster-member.ts';
import { SoleReplicas } from '../../../broker/src/shell/cluster/groups/sole-replicas.ts';
import { isUnnamed } from '../../../broker/src/shell/cluster/peers/provenance.ts';
import { LogClock } from '../../../broker/src/shell/partition/replica/leader/log-clock.ts';
import { Replica } from '../../../broker/src/shell/partition/replica/replica.ts';
import { TrustedTime } from '../../../broker/src/shell/platform/trusted-time.ts';
import { method, type PlantedMember, withMember } from '../planted-member.ts';
import type { Bug, Outcome } from '../simulation.ts';
import { CALM } from '../world/faults.ts';
import { SimBrokers } from '../world/sim-brokers.ts';
import type { Fixed } from './site.ts';
import type { StoryName } from './stories.ts';
import { runSeed } from './world.ts';

export interface PlantedOperationBug extends Bug {
  readonly story: StoryName;
  readonly knobs?: Fixed;
  readonly member: PlantedMember;
}

/** The smallest cluster, in which only the story causes faults. */
const PLAIN: Fixed = { ...CALM, brokers: 3, gateways: 0, partitions: 1, breakShare: 0, syncMsMax: 5, delayMsMax: 1 };

export function runSound({ story, knobs }: PlantedOperationBug, seed: number): Promise<Outcome> {
  return runSeed(seed, story, { ...PLAIN, ...knobs });
}

export function runPlanted(bug: PlantedOperationBug, seed: number): Promise<Outcome> {
  return withMember(bug.member, () => runSound(bug, seed));
}

/** Changes the data folder of each broker when it starts. */
function eachFolder(change: (folder: DataFolder) => DataFolder | Promise<DataFolder>): PlantedMember {
  return method(SimBrokers.prototype, 'openFolder', async (sound, platform, config) => change(await sound(platform, config)));
}

function folderWith(folder: DataFolder, changes: Partial<DataFolder>): DataFolder {
  return Object.assign(Object.create(folder) as DataFolder, changes);
}

function withoutSamples(folder: DataFolder): DataFolder {
  const get = (): DataFolder['provenance'] => ({ ...folder.provenance, samples: folder.provenance.samples && {} });
  return Object.create(folder, { provenance: { get } }) as DataFolder;
}

function ignoringCommit(packet: Packet): Packet {
  return packet.kind === 'preVoteResponse' || packet.kind === 'voteResponse' ? { ...packet, commit: 0, logTerm: 0 } : packet;
}

let draws = 0;

export const plantedBugs: readonly PlantedOperationBug[] = [
  {
    name: 'every installation gets the same identity',
    story: 'foreignVolume',
    breaks: /^foreign volume refused:/,
    member: eachFolder((folder) => folderWith(folder, { id: 'same' })),
  },
  {
    name: 'folders of an earlier release are not compared',
    story: 'foreignVolumeAtUpgrade',
    breaks: /^foreign volume refused:/,
    member: eachFolder(withoutSamples),
  },
  {
    name: 'each folder of an earlier release draws an identity',
    story: 'upgrade',
    breaks: /^one identity:/,
    member: eachFolder(async (folder) => {
      if (isUnnamed(folder.provenance)) await folder.setProvenance({ identity: `drawn${++draws}` });
      return folder;
    }),
  },
  {
    name: 'each founder draws an identity',
    story: 'founding',
    breaks: /^one identity:/,
    member: method(ClusterIdentity.prototype, 'adopt', (sound, { identity }) => sound({ identity: identity && `drawn${++draws}` })),
  },
  {
    name: 'only partition 1 gets the identity',
    knobs: { partitions: 2 },
    story: 'upgrade',
    breaks: /^identity in every log:/,
    member: method(Replica.prototype, 'changeConfiguration', async function (sound, change) {
      return change.identity !== undefined && this.id > 1 ? undefined : sound(change);
    }),
  },
  {
    name: 'a replica ignores that it has lost what it has acknowledged',
    story: 'oldSnapshot',
    breaks: /^every replica follows:/,
    member: method(Raft.prototype, 'step', function (sound, packet) {
      return packet.kind === 'heartbeat' && packet.commit > this.node.log.lastIndex
        ? sound({ ...packet, commit: 0, logTerm: 0 })
        : sound(packet);
    }),
  },
  {
    name: 'outdated data is deleted',
    story: 'oldSnapshot',
    breaks: /^set aside is kept:/,
    member: eachFolder((folder) => folderWith(folder, { setPartitionAside: (id) => folder.removePartition(id).then(() => '') })),
  },
  {
    name: 'a restored cluster uses its terms again',
    story: 'restoreInTurn',
    breaks: /^replicas equal:/,
    member: method(RaftNode.prototype, 'becomeCandidate', (sound) => sound(1)),
  },
  {
    name: 'a candidate counts the votes of replicas whose committed entries it lacks',
    story: 'restoreWithHigherTerm',
    breaks: /^confirmed work stays:/,
    member: method(Raft.prototype, 'step', (sound, packet) => sound(ignoringCommit(packet))),
  },
  {
    name: 'a sole replica leads without asking',
    story: 'snapshotBeforeGrowth',
    breaks: /^one leader:/,
    member: method(SoleReplicas.prototype, 'outdatedReason', async () => undefined),
  },
  {
    name: 'a leader follows its clock until the next comparison',
    story: 'wrongClock',
    breaks: /^nothing due early:/,
    member: method(ClusterMember.prototype, 'openReplicas', function (sound) {
      const { clocks } = this;
      Object.assign(clocks.clock, { nowMs: () => clocks.nowMs() + Math.max(0, clocks.status().offsetMs ?? 0) });
      return sound();
    }),
  },
  {
    name: 'the time of the log is not reset',
    story: 'logTimeAhead',
    breaks: /^nothing due early:/,
    member: method(LogClock.prototype, 'reset', () => undefined),
  },
  {
    name: 'history is deleted by the own clock',
    story: 'wrongClock',
    breaks: /^nothing deleted early:/,
    member: method(TrustedTime.prototype, 'set', (sound) => sound(Number.MAX_SAFE_INTEGER)),
  },
  {
    name: 'a broker with a wrong clock keeps the lead',
    story: 'wrongClock',
    breaks: /^wrong clock does not lead:/,
    member: method(ClockWatch.prototype, 'isOutvoted', () => false),
  },
  {
    name: 'each leader uses its own time zone',
    story: 'otherZones',
    breaks: /^one time zone:/,
    member: [
      ClockWatch.prototype,
      'timeZone',
      {
        get(this: ClockWatch) {
          return this.status().timeZone;
        },
        configurable: true,
      },
    ],
  },
];
