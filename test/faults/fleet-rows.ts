/** Sites and proxies of a fleet that fail, and a cluster that is replaced. README.md says how clients reach the survivor. */
import { setTimeout as pause } from 'node:timers/promises';
import type { TestFleet } from './fleet.ts';
import { rateOf, recoveryMs } from './fleet-outage.ts';
import { allWork, type Findings, type RunningFleet, runInFleet, until } from './fleet-row.ts';
import type { FleetRow, RowResult } from './row.ts';

/** How long a site is away, and how long the normal rates are measured, in milliseconds. */
const OUTAGE_MS = 5_000;
const NORMAL_MS = 3_000;
/** The targets: time until new work is confirmed at p99 in milliseconds, and calls as a multiple of the normal rate. */
const RECOVERY_MS_MAX = 2_000;
const RATE_FACTOR_MAX = 2;
/** Instances, and messages, that wait in the old cluster when the drain begins. Half of them are older than the fleet. */
const WAITING = 40;
/** Time between two attempts to remove a draining cluster, in milliseconds. */
const REMOVE_MS = 3_000;

const TWO_SITES = { clusters: [{}, {}], leaseMs: 4_000, timeToLive: '1h' } as const;

async function startBothSites({ fleet, load, startLoad }: RunningFleet): Promise<void> {
  for (const site of fleet.sites) await fleet.startProxy(site);
  const client = fleet.connect();
  await load.deploy(client);
  await client.close();
  startLoad();
  await allWork(load, fleet.sites);
}

/** Calls to the proxies and commands of the clusters of some sites, in a second. */
function ratesOf(fleet: TestFleet, sites: readonly number[], spanMs: number): Promise<[calls: number, commands: number]> {
  const during = pause(spanMs);
  const [proxies, brokers] = [sites.map((site) => fleet.proxy(site)), sites.map((site) => fleet.cluster(site).broker(0))];
  return Promise.all([
    rateOf(proxies, 'millrace_gateway_calls_total', during),
    rateOf(brokers, 'millrace_partition_commands_total', during),
  ]);
}

type SiteAction = (fleet: TestFleet, site: number) => Promise<void> | void;

function loseSites(rounds: number, lose: SiteAction, bringBack: SiteAction): Promise<RowResult> {
  return runInFleet(TWO_SITES, rounds, async (running) => {
    const { fleet, load } = running;
    await startBothSites(running);
    // The first jobs meet cold processes.
    await pause(NORMAL_MS);
    const [normalCalls, normalCommands] = await ratesOf(fleet, fleet.sites, NORMAL_MS);
    const failoversMs: number[] = [];
    let [callFactor, commandFactor, heldUp] = [0, 0, 0];
    for (let round = 0; round < rounds; round++) {
      const site = round % 2;
      const failedAtMs = performance.now();
      const first = load.creates.findLastIndex(({ confirmed }) => confirmed !== undefined) + 1;
      await lose(fleet, site);
      const [calls, commands] = await ratesOf(fleet, [1 - site], OUTAGE_MS);
      const endMs = performance.now();
      const tookMs = recoveryMs(load.creates, failedAtMs, endMs);
      failoversMs.push(tookMs);
      heldUp += load.creates.slice(first).filter(({ sentMs, confirmed }) => sentMs < failedAtMs + tookMs && !confirmed).length;
      [callFactor, commandFactor] = [Math.max(callFactor, calls / normalCalls), Math.max(commandFactor, commands / normalCommands)];
      await bringBack(fleet, site);
      await allWork(load, fleet.sites);
    }
    const factors = `at most ${callFactor.toFixed(2)} times the normal calls and ${commandFactor.toFixed(2)} times the normal commands`;
    const remarks = [`the survivor got ${factors}`, `${heldUp} creates failed or waited for the lost site`];
    return { failoversMs, remarks, missed: missedTargets(failoversMs, Math.max(callFactor, commandFactor)) };
  });
}

function missedTargets(failoversMs: readonly number[], rateFactor: number): readonly string[] {
  const p99Ms = failoversMs.toSorted((a, b) => a - b)[Math.ceil(failoversMs.length * 0.99) - 1] ?? 0;
  return [
    ...(p99Ms <= RECOVERY_MS_MAX ? [] : [`new work was confirmed after ${failoversMs.map(Math.round).join(', ')} ms`]),
    ...(rateFactor < RATE_FACTOR_MAX ? [] : [`the survivor got ${rateFactor.toFixed(2)} times the normal rate`]),
  ];
}

/** Cluster 0 has worked alone. Clients and workers know one proxy, and notice nothing of the change. */
async function drainHome({ fleet, load, startLoad }: RunningFleet): Promise<Findings> {
  const old = fleet.cluster(0);
  const direct = old.connect();
  await load.deploy(direct);
  const supplyOlder = await load.leaveWaiting(direct, WAITING / 2);
  await direct.close();
  await fleet.startProxy(0, [0]);
  const client = startLoad();
  const supplyNewer = await load.leaveWaiting(client, WAITING / 2);
  await fleet.command('clusters', 'add', ...fleet.cluster(1).addresses);
  await allWork(load, [0, 1]);
  await fleet.command('clusters', 'drain', '0');
  const drainedAtMs = performance.now();
  const remove = (): Promise<string | undefined> => fleet.command('clusters', 'remove', '0').then(() => undefined, String);
  if ((await remove()) === undefined) return { lost: ['the old cluster was removed while instances waited in it'] };
  await Promise.all([supplyOlder(client), supplyNewer(client)]);
  await until(() => pause(REMOVE_MS).then(remove));
  const remarks = [`the drain took ${Math.round((performance.now() - drainedAtMs) / 1000)} s`];
  await old.broker(0).stop();
  await load.deploy(client);
  await allWork(load, [1]);
  await load.finish();
  // Only its history is read.
  await old.startBroker(0);
  const late = load.creates.filter(({ sentMs, confirmed }) => sentMs > drainedAtMs && confirmed?.clusterId === 0);
  return { remarks, lost: load.failures, missed: late.length === 0 ? [] : [`the draining cluster got ${late.length} new instances`] };
}

export const fleetRows: readonly FleetRow[] = [
  {
    number: 60,
    fault: 'a site of a fleet is killed',
    runRounds: (rounds) =>
      loseSites(
        rounds,
        (fleet, site) => fleet.killSite(site),
        (fleet, site) => fleet.startSite(site),
      ),
  },
  {
    number: 61,
    fault: 'a site of a fleet stands still',
    runRounds: (rounds) =>
      loseSites(
        rounds,
        (fleet, site) => fleet.signalSite(site, 'SIGSTOP'),
        (fleet, site) => fleet.signalSite(site, 'SIGCONT'),
      ),
  },
  // It can happen only once in a fleet.
  {
    number: 62,
    fault: 'the home is drained and removed',
    runRounds: () => runInFleet({ ...TWO_SITES, leaseMs: 60_000, timeToLive: '30s' }, 1, drainHome),
  },
  {
    number: 63,
    fault: 'proxies are killed',
    runRounds: (rounds) =>
      runInFleet(TWO_SITES, rounds, async (running) => {
        const { fleet, load } = running;
        await startBothSites(running);
        for (let round = 0; round < rounds; round++) {
          await fleet.killProxy(round % 2);
          await allWork(load, fleet.sites);
          await fleet.startProxy(round % 2);
          await allWork(load, fleet.sites);
        }
        return {};
      }),
  },
];
