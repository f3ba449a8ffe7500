/**
 * `npm run generate -- alerts`: causes faults in clusters of three real brokers, scrapes them before, during and after each,
 * and writes the samples as a test for promtool. `npm run check -- deployment` runs that test.
 *
 * Rules wait minutes before they fire, so the test holds each scrape for a quarter of an hour.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Document, visit } from 'yaml';
import { TestCluster } from '../../faults/cluster.ts';
import { type AlertFault, alertFaults, flagsFor, type Scene } from './alert-faults.ts';

/** Time for brokers to notice a fault or its end, in milliseconds. */
const SETTLE_MS = 15_000;
const HOLD_MINUTES = 15;
const SCRAPE_MS_MAX = 5_000;

const monitoring = new URL('../../../deploy/monitoring/', import.meta.url);
const model = fileURLToPath(new URL('../../models/service-task.bpmn', import.meta.url));
const usedByRules = new Set(readFileSync(new URL('alerts.yml', monitoring), 'utf8').match(/millrace_\w+/g));

/** Values by series, with the labels that Prometheus adds. */
type Scrape = ReadonlyMap<string, number>;

async function scrape(addresses: readonly string[], folder: string): Promise<Scrape> {
  const samples = new Map<string, number>();
  for (const [node, address] of addresses.entries()) {
    const target = `job="millrace",instance="broker-${node}"`;
    const answer = await fetch(`http://${address}/metrics`, { signal: AbortSignal.timeout(SCRAPE_MS_MAX) }).catch(() => undefined);
    samples.set(`up{${target}}`, Number(answer?.ok === true));
    for (const [, name = '', labels, value] of (await answer?.text())?.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm) ?? []) {
      // Of the calls, the rules read only the refused ones.
      if (!usedByRules.has(name) || labels?.includes('code="OK"') === true) continue;
      // The time of promtool begins at 0.
      const shift = name.endsWith('_timestamp_seconds') ? Math.round(Date.now() / 1000) : 0;
      samples.set(`${name}{${labels === undefined ? '' : `${labels.replaceAll(folder, '')},`}${target}}`, Number(value) - shift);
    }
  }
  return samples;
}

/** Waits for the brokers, while there is something to replicate and to export. */
async function settle(cluster: TestCluster): Promise<void> {
  const client = cluster.connect('2s');
  await Promise.all([client.createInstance({ processId: 'service-task' }).catch(() => undefined), pause(SETTLE_MS)]);
  await client.close();
}

async function record(fault: AlertFault, cluster: TestCluster, folder: string): Promise<object> {
  const addresses = cluster.nodes.map((node) => cluster.broker(node).management);
  const leader = (await cluster.leaderOf(1)) ?? 0;
  const scene: Scene = { cluster, folder, leader, follower: (leader + 1) % addresses.length };
  const scrapes = [await scrape(addresses, folder)];
  for (const step of ['cause', 'remedy'] as const) {
    await fault[step](scene);
    await settle(cluster);
    scrapes.push(await scrape(addresses, folder));
  }
  console.log(`recorded: ${fault.name}`);
  return testOf(fault, scrapes);
}

function testOf({ name, alerts }: AlertFault, scrapes: readonly Scrape[]): object {
  // Prometheus marks a series that a scrape lacks as stale.
  const held = (value = Number.NaN): string => (Number.isNaN(value) ? `stale _x${HOLD_MINUTES - 1}` : `${value}x${HOLD_MINUTES - 1}`);
  const allSeries = [...new Set(scrapes.flatMap((samples) => [...samples.keys()]))].sort();
  return {
    name,
    interval: '1m',
    input_series: allSeries.map((series) => ({ series, values: scrapes.map((samples) => held(samples.get(series))).join(' ') })),
    promql_expr_test: [[], alerts, []].map((firing, phase) => ({
      expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: `${(phase + 1) * HOLD_MINUTES - 1}m`,
      exp_samples: firing.map((alert) => ({ labels: `{alertname="Millrace${alert}"}`, value: 1 })),
    })),
  };
}

async function recordAll(faulty: AlertFault['faulty']): Promise<readonly object[]> {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-alerts-'));
  const cluster = await TestCluster.start({ brokers: 3, partitions: 1, replicationFactor: 3, faulty, flags: flagsFor(faulty, folder) });
  try {
    await cluster.command('deploy', model);
    await settle(cluster);
    const tests: object[] = [];
    for (const fault of alertFaults) if (fault.faulty === faulty) tests.push(await record(fault, cluster, folder));
    return tests;
  } finally {
    await cluster.stop();
    rmSync(folder, { recursive: true });
  }
}

const tests = [...(await recordAll('links')), ...(await recordAll('machines'))];
const document = new Document({ rule_files: ['alerts.yml'], evaluation_interval: '1m', tests });
document.commentBefore =
  ' Written by `npm run generate -- alerts`: metrics of real brokers before, during and after each fault. Do not edit.';
visit(document, {
  Map(_key, map) {
    map.flow = map.has('series') || map.has('labels');
  },
});
writeFileSync(new URL('recorded-faults.test.yml', monitoring), document.toString({ lineWidth: 0 }));
