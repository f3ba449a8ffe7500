/** What operators, hypervisors and clocks do to a cluster. Each story ends with all brokers running. */
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { RaftFile, readRecord } from '../../../broker/src/shell/partition/replica/raft/raft-file.ts';
import type { Volume } from '../world/sim-brokers.ts';
import { DAY_MS, type Site } from './site.ts';

/** Virtual time of a storm, in milliseconds. */
const STORM_MS = 3_000;
/** Time in which all brokers learn who leads, and hand over what they must not lead, in milliseconds. */
const SETTLE_MS = 6_000;
/** Faults for the short time in which a cluster gets its identity. */
const MANY_CRASHES = { killShare: 0.1, powerFailureShare: 0.01 };
const FOLDER_FILE = '/data/broker.json';

interface Story {
  readonly replicas: number;
  tell(site: Site): Promise<void>;
}

async function found(site: Site): Promise<void> {
  site.cluster.start(...site.cluster.members);
  await site.replicas.whole();
  await site.confirmMore(5);
}

/** Rewrites a volume as the releases without a cluster identity have left it. */
async function withoutIdentity(site: Site, volume: Volume): Promise<Volume> {
  const { disk } = volume;
  const { clusterIdentity: _, ...older } = JSON.parse(Buffer.from(disk.contents(FOLDER_FILE) ?? []).toString()) as Record<string, unknown>;
  const file = disk.open(FOLDER_FILE, 'write');
  file.truncate(0);
  file.writeAt(Buffer.from(JSON.stringify(older)), 0);
  file.syncNow();
  for (const folder of site.replicas.partitionIds.map((id) => `/data/partitions/${id}`)) {
    const record = readRecord(disk, folder);
    const raft = record && (await site.settled(RaftFile.open(disk, folder, record)));
    if (record === undefined || raft === undefined || isProblem(raft)) continue;
    const { identity: _identity, ...configuration } = record.members.configuration;
    await site.settled(raft.store({ members: { ...record.members, configuration } }));
  }
  return volume;
}

/** Stops all, and leaves folders without an identity. */
async function goBackToOldRelease(site: Site): Promise<void> {
  const { cluster } = site;
  cluster.stop(...cluster.members);
  site.forgetIdentity();
  for (const node of cluster.nodes) cluster.mount(node, await withoutIdentity(site, cluster.snapshot(node)));
}

function allBut(site: Site, member: number): readonly number[] {
  return site.cluster.members.filter((other) => other !== member);
}

/** Brokers die while the cluster is founded. */
async function founding(site: Site): Promise<void> {
  site.cluster.start(...site.cluster.members);
  await site.faults.storm(STORM_MS, MANY_CRASHES);
}

/** Folders of an earlier release get their identity while brokers die, and one of them comes late. */
async function upgrade(site: Site): Promise<void> {
  await found(site);
  await site.faults.storm(STORM_MS);
  await site.replicas.whole();
  const late = site.anyHolder();
  await goBackToOldRelease(site);
  site.cluster.start(...allBut(site, late));
  await site.faults.storm(STORM_MS, MANY_CRASHES);
  site.cluster.start(late);
  await site.faults.storm(STORM_MS, MANY_CRASHES);
}

/** The cluster is set up anew, and later one broker gets its former volume. Either may be from an earlier release. */
async function foreignVolume(site: Site, areBothOld = false): Promise<void> {
  const { cluster, random } = site;
  await found(site);
  await site.faults.storm(STORM_MS);
  await site.replicas.whole();
  const node = site.anyHolder();
  const earlier = [...site.confirmed];
  const isVolumeOld = areBothOld || random.integer(2) !== 0;
  const volume = !isVolumeOld ? cluster.snapshot(node) : await withoutIdentity(site, cluster.snapshot(node));
  cluster.stop(...cluster.nodes);
  for (const emptied of cluster.nodes) cluster.replaceDisk(emptied);
  site.forgetWork();
  site.forgetIdentity();
  // A gateway stays, and must find the new cluster.
  cluster.start(...cluster.nodes);
  await site.replicas.whole();
  await site.confirmMore(5);
  await site.replicas.whole();
  const isClusterOld = areBothOld || random.integer(3) === 0;
  if (isClusterOld) await goBackToOldRelease(site);
  else cluster.stop(...cluster.members);
  const own = cluster.snapshot(node);
  cluster.mount(node, volume);
  site.replicas.foreign.add(node);
  cluster.start(...cluster.members);
  await site.faults.storm(STORM_MS);
  const refusal = (): string => cluster.process(node)?.member.connection.peers.refusal ?? '';
  // Between folders without an identity, only brokers that share a log sample can tell. For the others it is an old copy.
  const isRefusedBySome = (): boolean =>
    cluster.story.some((line) => line.includes(` ${node}: a connection was refused: a data folder belongs to another cluster`)) &&
    allBut(site, node).some((member) => cluster.process(node)?.member.connection.peers.checkProvenance(String(member)) === false);
  const isKeptOut = (): boolean => isVolumeOld && isClusterOld && (isRefusedBySome() || site.timesSetAside(node) > 0);
  await site.world.until(
    () => refusal().includes('belongs to another cluster') || isKeptOut(),
    `foreign volume refused: broker ${node} is accepted`,
  );
  if (isClusterOld && isVolumeOld && isRefusedBySome()) site.world.mark('refusedBySome');
  if (cluster.members.length > cluster.nodes.length) site.world.mark('gatewayOfFormerCluster');
  cluster.stop(node);
  // What it has set aside leaves with the volume.
  cluster.story.splice(0, Infinity, ...cluster.story.map((line) => line.replace('is an old copy', 'was an old copy')));
  site.replicas.foreign.delete(node);
  if (random.integer(2) === 0) cluster.mount(node, own);
  else cluster.replaceDisk(node);
  cluster.start(node);
  await site.replicas.whole();
  const there = await site.checkConfirmed();
  if (earlier.some((label) => there.has(label))) throw new Error('foreign volume refused: the cluster has data of the earlier one');
}

/** One machine is set back to a snapshot, once or twice. The others have all that it has promised. */
async function oldSnapshot(site: Site): Promise<void> {
  const { cluster, random } = site;
  await found(site);
  const node = site.anyHolder();
  const volumes = [cluster.snapshot(node), cluster.snapshot(node)].slice(random.integer(2));
  for (const volume of volumes) {
    await site.faults.storm(STORM_MS);
    await site.confirmMore(5);
    await site.replicas.whole();
    cluster.stop(node);
    cluster.mount(node, volume);
    // The folders that it has set aside go back, too.
    cluster.story.splice(0, Infinity, ...cluster.story.map((line) => line.replace('is an old copy', 'was an old copy')));
    cluster.start(node);
    // A change of the leader can hide what the replica has lost.
    await (volume === volumes[0] ? site.replicas.whole() : site.world.work(random.integer(1_000)));
    await site.faults.storm(STORM_MS);
    await site.replicas.whole();
  }
}

/** Copies of the brokers are taken one after another and restored together. One broker comes late. */
async function restoreInTurn(site: Site): Promise<void> {
  const { cluster, random } = site;
  await found(site);
  const order = cluster.nodes.map((node) => [random.fraction(), node] as const).sort(([left], [right]) => left - right);
  const volumes = new Map<number, Volume>();
  for (const [, node] of order) {
    if (random.integer(2) === 0) {
      const restarted = random.integer(2) === 0 ? cluster.members : site.replicas.leadersOf(1);
      cluster.stop(...restarted);
      await site.world.pass(random.integer(1_500));
      cluster.start(...restarted);
    }
    await site.confirmMore(5);
    await site.replicas.whole();
    volumes.set(node, cluster.snapshot(node));
  }
  const holders = [...volumes.keys()].filter((node) => cluster.replicas(node).some(({ id }) => id === 1));
  const late = (random.integer(4) === 0 ? holders[0] : holders.at(-1)) ?? 0;
  cluster.stop(...cluster.members);
  for (const [node, volume] of volumes) cluster.mount(node, volume);
  site.forgetWork();
  cluster.start(...allBut(site, late));
  await site.confirmMore(1 + random.integer(20));
  const restarted = random.integer(2) === 0 ? allBut(site, late) : [];
  cluster.stop(...restarted);
  cluster.start(late, ...restarted);
  await site.faults.storm(STORM_MS);
  await site.world.pass(SETTLE_MS);
}

/** The same, but all brokers were restarted several times before the last copy, so it looks newer than the restored cluster. */
async function restoreWithHigherTerm(site: Site): Promise<void> {
  const { cluster } = site;
  await found(site);
  await site.replicas.whole();
  const late = site.anyHolder();
  const volumes = cluster.nodes.map((node) => cluster.snapshot(node));
  for (let restarts = 0; restarts < 3; restarts++) {
    cluster.stop(...cluster.members);
    cluster.start(...cluster.members);
    await site.replicas.whole();
  }
  cluster.stop(...cluster.members);
  for (const [node, volume] of volumes.entries()) if (node !== late) cluster.mount(node, volume);
  site.forgetWork();
  cluster.start(...allBut(site, late));
  await site.confirmMore(5);
  // For a while the late broker meets only one of the others, which cannot refuse it the vote for its term.
  const absent = site.replicas.leadersOf(1);
  cluster.stop(...allBut(site, late));
  cluster.start(...cluster.members.filter((member) => !absent.includes(member)));
  await site.world.work(STORM_MS);
  const loser = allBut(site, late).find((member) => site.timesSetAside(member) > 0);
  if (loser !== undefined) throw new Error(`confirmed work stays: broker ${loser} has set aside what was confirmed after the restore`);
  cluster.start(...absent);
  await site.faults.storm(STORM_MS);
  await site.world.pass(SETTLE_MS);
}

/** A partition grows from one replica to three. Its first broker is set back to the time when it was alone. */
async function snapshotBeforeGrowth(site: Site): Promise<void> {
  const { cluster } = site;
  await found(site);
  const volume = cluster.snapshot(0);
  const changes = cluster.process(0)?.member.groups;
  for (const id of site.replicas.partitionIds)
    for (const node of [0, 1, 2]) await site.settled(changes?.add(id, node) ?? Promise.resolve(undefined));
  site.replicas.replicas = 3;
  await site.confirmMore(5);
  await site.replicas.whole();
  cluster.stop(0);
  cluster.mount(0, volume);
  await site.world.pass(2_000);
  cluster.start(0);
  for (const endMs = site.world.nowMs + STORM_MS; site.world.nowMs < endMs; await site.world.work())
    if (site.replicas.leadersOf(1).length > 1)
      throw new Error(`one leader: brokers ${site.replicas.leadersOf(1).join(' and ')} lead partition 1`);
  await site.faults.storm(STORM_MS);
}

/** One clock is weeks off: it jumps while its broker leads, and stays so across restarts. Then it is corrected. */
async function wrongClock(site: Site): Promise<void> {
  const { cluster, random } = site;
  await found(site);
  await site.world.pass(2_000);
  const node = random.integer(2) === 0 ? (site.replicas.leadersOf(1)[0] ?? 0) : site.anyHolder();
  const byMs = (random.integer(3) === 0 ? -30 : 30) * DAY_MS;
  cluster.setClock(node, byMs);
  await site.world.work(1_000);
  await site.faults.storm(2 * STORM_MS);
  await site.world.work(SETTLE_MS);
  await expectNoLead(site, node);
  cluster.setClock(node, 0);
  await site.faults.storm(STORM_MS);
}

/** All clocks were a day ahead. An operator corrects them, and restarts with `--reset-log-time` and then without it. */
async function logTimeAhead(site: Site): Promise<void> {
  const { cluster } = site;
  site.isTimeWrong = true;
  for (const member of cluster.members) cluster.clockOffsets.set(member, DAY_MS);
  await found(site);
  await site.faults.storm(STORM_MS);
  cluster.clockOffsets.clear();
  for (const resets of [true, false]) {
    cluster.stop(...cluster.members);
    cluster.resetsLogTime = resets;
    site.isTimeWrong = resets;
    cluster.start(...cluster.members);
    await site.faults.storm(STORM_MS);
    await site.replicas.whole();
    await site.world.pass(SETTLE_MS);
  }
}

async function expectNoLead(site: Site, node: number): Promise<void> {
  await site.replicas.whole();
  if (site.replicas.partitionIds.some((id) => site.replicas.leadersOf(id).includes(node)))
    throw new Error(`wrong clock does not lead: broker ${node} leads`);
}

/** One broker has another time zone, or each has its own. */
async function otherZones(site: Site): Promise<void> {
  const { cluster, random } = site;
  const zones = ['Asia/Tokyo', 'America/Los_Angeles', 'Europe/Berlin', 'Africa/Lagos', 'America/Lima'];
  const hasMajority = random.integer(2) === 0;
  for (const node of hasMajority ? [0] : cluster.nodes) cluster.timeZones.set(node, zones[node] ?? 'UTC');
  await found(site);
  await site.faults.storm(STORM_MS);
  // The zone is written with the next command of a partition.
  await site.world.pass(SETTLE_MS);
  await site.confirmMore(40);
  if (hasMajority) await expectNoLead(site, 0);
  await site.replicas.whole();
  const used = cluster.nodes.flatMap((node) =>
    [...(cluster.process(node)?.member.replicas.byId.values() ?? [])].map((own) => own.state().partition.timeZone),
  );
  if (used.some((zone) => zone !== (hasMajority ? 'UTC' : zones[0]))) throw new Error(`one time zone: ${used.join(', ')}`);
}

export const stories = {
  founding: { replicas: 3, tell: founding },
  upgrade: { replicas: 3, tell: upgrade },
  foreignVolume: { replicas: 3, tell: foreignVolume },
  foreignVolumeAtUpgrade: { replicas: 3, tell: (site) => foreignVolume(site, true) },
  oldSnapshot: { replicas: 3, tell: oldSnapshot },
  restoreInTurn: { replicas: 3, tell: restoreInTurn },
  restoreWithHigherTerm: { replicas: 3, tell: restoreWithHigherTerm },
  snapshotBeforeGrowth: { replicas: 1, tell: snapshotBeforeGrowth },
  wrongClock: { replicas: 3, tell: wrongClock },
  logTimeAhead: { replicas: 3, tell: logTimeAhead },
  otherZones: { replicas: 3, tell: otherZones },
} satisfies Record<string, Story>;

export type StoryName = keyof typeof stories;
