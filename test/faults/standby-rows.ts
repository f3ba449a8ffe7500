/** Standbys that are promoted under load: by force after their cluster is destroyed, and as planned, there and back. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Client, createClient } from '@millrace/client';
import { freePorts } from '../../broker/src/shell/platform/free-ports.ts';
import { succeeds } from '../features/archive/program.ts';
import { startBrokerProcess } from '../support/broker-process.ts';
import { TestCluster } from './cluster.ts';
import { DisasterLoad } from './disaster.ts';
import { TestFleet } from './fleet.ts';
import { allWork, runInFleet, until } from './fleet-row.ts';
import { type FleetRow, type RowResult, THREE } from './row.ts';
import { StandbySite } from './standby-site.ts';

/** The target: from the command until a running instance has gone on at the standby, in milliseconds. */
const TAKE_OVER_MS_MAX = 30_000;
/** Load before each fault, how much longer at most, and the time between two readings of the lag. In milliseconds. */
const LOAD_MS = 4_000;
const RANDOM_MS_MAX = 1_000;
const LAG_POLL_MS = 100;
/** Instances, and messages, that wait during a planned promotion. */
const WAITING = 20;

export const standbyRows: readonly FleetRow[] = [
  { number: 85, fault: 'three brokers destroyed, standby promoted', runRounds: (rounds) => repeat(rounds, destroyCluster) },
  { number: 86, fault: 'a site of a fleet destroyed, standby promoted', runRounds: (rounds) => repeat(rounds, destroySite) },
  {
    number: 87,
    fault: 'planned promotion and fail-back in a fleet',
    runRounds: (rounds) => withPlaces((places) => switchOver(places, rounds)),
  },
];

interface Places {
  readonly folder: string;
  readonly archive: string;
  /** What is in it is killed at the end. */
  readonly processes: { kill(): Promise<void> }[];
}

const isGood = ({ lost, doubled }: RowResult): boolean => lost.length + doubled.length === 0;

async function withPlaces(run: (places: Places) => Promise<RowResult>): Promise<RowResult> {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-standby-'));
  const places: Places = { folder, archive: join(folder, 'archive'), processes: [] };
  let result: RowResult | undefined;
  try {
    result = await run(places);
    return result;
  } finally {
    await Promise.all(places.processes.map((one) => one.kill()));
    if (result !== undefined && isGood(result)) rmSync(folder, { recursive: true });
    else console.log(`the archive, and the data and the log of the standby, are in ${folder}`);
  }
}

async function repeat(rounds: number, run: (places: Places, round: number) => Promise<RowResult>): Promise<RowResult> {
  const results: RowResult[] = [];
  for (let round = 0; round < rounds; round++) results.push(await withPlaces((places) => run(places, round)));
  const all = (name: 'lost' | 'doubled' | 'missed' | 'remarks'): readonly string[] => results.flatMap((result) => result[name] ?? []);
  return {
    ...{ rounds, lost: all('lost'), doubled: all('doubled'), missed: all('missed'), remarks: all('remarks') },
    acknowledged: results.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
    longestPauseMs: Math.max(...results.map(({ longestPauseMs }) => longestPauseMs)),
    failoversMs: results.flatMap(({ failoversMs }) => failoversMs),
  };
}

async function startStandby({ archive, processes }: Places, dataDir: string, flags: readonly string[] = []): Promise<StandbySite> {
  const site = await StandbySite.at(dataDir, archive, flags);
  processes.push(site);
  await site.start();
  return site;
}

/** The standby site has three brokers, too. Two of them start empty after the promotion. */
async function destroyCluster(places: Places): Promise<RowResult> {
  const { archive, folder, processes } = places;
  const cluster = await TestCluster.start({ ...THREE, flags: { archive, 'read-model': 'sqlite', 'rest-port': '0' } });
  processes.push({ kill: () => cluster.stop() });
  const ports = await freePorts(THREE.brokers);
  const flagsOf = (node: number): string[] => [
    ...['--cluster-size', `${THREE.brokers}`, '--node-id', `${node}`, '--internal-port', `${ports[node]}`],
    ...['--contact-points', ports.map((port) => `127.0.0.1:${port}`).join()],
  ];
  const standby = await startStandby(places, join(folder, 'standby'), flagsOf(0));
  const after = createClient({ address: standby.gateway, deadline: '60s', env: {} });
  const result = await destroyUnderLoad({
    cluster,
    standby,
    before: cluster.connect('3s'),
    after,
    destroy: () => Promise.all(cluster.nodes.map((node) => cluster.kill(node))),
  });
  const further = ['--partitions', `${THREE.partitions}`, '--archive', archive, '--rest-port', '0'];
  processes.push(...(await Promise.all([1, 2].map((node) => startBrokerProcess(join(folder, `${node}`), [...flagsOf(node), ...further])))));
  const failureOf = (...words: readonly string[]) => succeeds(...words, '--address', standby.gateway).then(() => undefined, String);
  await until(() => failureOf('admin', 'balance'));
  await until(() => failureOf('status', '--hash'));
  return result;
}

/** The first round destroys the home, the next one the other site. Clients know only the proxy that survives. */
function destroySite(places: Places, round: number): Promise<RowResult> {
  const [lost, other] = [round % 2, (round + 1) % 2];
  const clusters = [0, 1].map((site) => (site === lost ? { partitions: 2, flags: { archive: places.archive } } : {}));
  const use = async (fleet: TestFleet): Promise<RowResult> => {
    for (const site of fleet.sites) await fleet.startProxy(site);
    const standby = await startStandby(places, join(places.folder, 'standby'));
    const connect = (deadline: '3s' | '60s'): Client => createClient({ address: fleet.proxy(other).gateway, deadline, env: {} });
    const sides = { before: connect('3s'), after: connect('60s') };
    return destroyUnderLoad({ cluster: fleet.cluster(lost), standby, ...sides, destroy: () => fleet.killSite(lost) });
  };
  return TestFleet.use({ clusters }, use, isGood);
}

interface Disaster {
  readonly cluster: TestCluster;
  readonly standby: StandbySite;
  /** The clients before and after the loss. Both are closed at the end. */
  readonly before: Client;
  readonly after: Client;
  destroy(): Promise<unknown>;
}

async function destroyUnderLoad({ cluster, standby, before, after, destroy }: Disaster): Promise<RowResult> {
  const [load, stopped, direct] = [new DisasterLoad(), new AbortController(), cluster.connect()];
  try {
    await before.deploy(new URL('message-then-task.bpmn', import.meta.url), { deadline: '20s' });
    const witness = await direct.createInstance({ processId: 'message-then-task', variables: { label: -1, orderId: 'witness' } });
    const [startMs, running] = [performance.now(), load.run(before, stopped.signal)];
    await pause(LOAD_MS + Math.random() * RANDOM_MS_MAX);
    await standby.kill();
    await standby.start();
    await standby.caughtUp();
    let lagMs = 0;
    for (const endMs = performance.now() + LOAD_MS + Math.random() * RANDOM_MS_MAX; performance.now() < endMs; await pause(LAG_POLL_MS))
      lagMs = Math.max(lagMs, (await standby.status())?.lagMs ?? Number.NaN);
    const rate = Math.round((1000 * load.acknowledged) / (performance.now() - startMs));
    load.disksAreLost();
    stopped.abort();
    await Promise.all([running, destroy()]);
    for (const node of cluster.nodes) rmSync(cluster.dataDir(node), { recursive: true });
    const commandMs = performance.now();
    await standby.promote('--force', '--yes');
    await goesOn(after, witness.processInstanceKey);
    const takeOverMs = Math.round(performance.now() - commandMs);
    const { lossMs, ...result } = await load.end(after);
    const remark = `${rate} instances/s, lag up to ${lagMs} ms, ${lossMs} ms of work missing, instances went on ${takeOverMs} ms after the command`;
    const missed = takeOverMs > TAKE_OVER_MS_MAX ? [`instances must go on within ${TAKE_OVER_MS_MAX} ms`] : [];
    return { ...result, rounds: 1, longestPauseMs: takeOverMs, failoversMs: [takeOverMs], remarks: [remark], missed };
  } finally {
    stopped.abort();
    await Promise.all([before, after, direct].map((client) => client.close()));
  }
}

/** An instance of the lost cluster gets its message, and a worker completes its job. */
async function goesOn(client: Client, instanceKey: string): Promise<void> {
  await client.publishMessage({ name: 'paid', correlationKey: 'witness', timeToLive: '1h' });
  await until(async () => {
    let jobKey: string | undefined;
    for await (const job of client.activateJobs({ type: 'work', lease: '2s', max: 1_000, requestTimeout: '200ms' }))
      if (job.processInstanceKey === instanceKey) jobKey = job.key;
    return jobKey === undefined ? `instance ${instanceKey} has no job` : void (await client.completeJob({ jobKey }));
  });
}

/** The home of a fleet goes to its standby and back in each round. The first site begins as a plain broker. */
function switchOver(places: Places, rounds: number): Promise<RowResult> {
  const clusters = [{ partitions: 2, flags: { archive: places.archive } }, {}];
  return runInFleet({ clusters, leaseMs: 4_000, timeToLive: '1h' }, rounds, async ({ fleet, load, startLoad }) => {
    await fleet.startProxy(1);
    const deploying = fleet.connect();
    await load.deploy(deploying).finally(() => void deploying.close());
    const client = startLoad();
    const second = await startStandby(places, join(places.folder, 'standby'));
    const failoversMs: number[] = [];
    const promote = async (site: StandbySite): Promise<void> => {
      const supply = await load.leaveWaiting(client, WAITING);
      await Promise.all([site.caughtUp(), allWork(load, fleet.sites)]);
      const commandMs = performance.now();
      await site.promote();
      await until(() =>
        client
          .createInstance({ processId: 'missing', requestId: '@0:probe' })
          .then(String, (error) => (error.code === 'NOT_FOUND' ? undefined : String(error))),
      );
      failoversMs.push(performance.now() - commandMs);
      await supply(client);
    };
    let first: StandbySite | undefined;
    for (let round = 0; round < rounds; round++) {
      await promote(second);
      await until(() => (fleet.cluster(0).broker(0).child.exitCode === 1 ? undefined : 'the former broker still runs'));
      first ??= await startStandby(places, fleet.cluster(0).dataDir(0));
      await promote(first);
    }
    await allWork(load, fleet.sites);
    return { failoversMs, histories: [first?.rest, fleet.cluster(1).broker(0).rest] };
  });
}
