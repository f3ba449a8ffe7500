/** The files in deploy/two-sites, and the alerts and panels for fleets, fit a real proxy. */
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { resolveConfig } from '../../../broker/src/app/config/config.ts';
import { Fleet } from '../cluster/fleet.ts';
import { inProcess } from '../cluster/in-process.ts';

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

test('in Compose, each proxy names both clusters and prefers another one, and Prometheus scrapes all four', () => {
  type Compose = { readonly services: Record<string, { readonly environment?: Record<string, string> }> };
  const { services } = parse(read('deploy/two-sites/compose.yaml'), { merge: true }) as Compose;
  const configOf = (name: string) => resolveConfig({ flags: {}, environment: services[name]?.environment ?? {} });
  const sites = ['east', 'west'];
  expect(sites.map((site) => configOf(site).clusterId)).toEqual([0, 1]);
  for (const site of sites) expect(configOf(`proxy-${site}`)).toMatchObject({ site, clusters: sites.map((one) => `${one}=${one}:26500`) });
  const job = (name: string, prefix: string): object => ({
    job_name: name,
    static_configs: sites.map((site) => ({ targets: [`${prefix}${site}:9600`], labels: { namespace: site } })),
  });
  expect(parse(read('deploy/monitoring/prometheus-two-sites.yml'))).toMatchObject({
    scrape_configs: [job('millrace', ''), job('millrace-proxy', 'proxy-')],
  });
});

test('a proxy answers its probes, and has the metrics that alerts, dashboard and reference name', async () => {
  const fleet = await Fleet.start(inProcess(), 1, { readModel: 'off' });
  onTestFinished(() => fleet.stop());
  const url = `http://${fleet.proxy.managementAddress}`;

  type Container = Record<string, { readonly httpGet: { readonly path: string } }>;
  type Resource = { readonly kind: string; readonly spec: { template: { spec: { containers: readonly Container[] } } } };
  const resources = parseAllDocuments(read('deploy/two-sites/kubernetes/site.yaml')).map((document) => document.toJS() as Resource);
  const container = resources.find(({ kind }) => kind === 'Deployment')?.spec.template.spec.containers[0];
  for (const probe of ['startupProbe', 'livenessProbe', 'readinessProbe'])
    expect((await fetch(`${url}${container?.[probe]?.httpGet.path}`)).status).toBe(200);

  const namesIn = (text: string): string[] => [...new Set(text.replaceAll('_bucket', '').match(/millrace_proxy_\w+/g))].sort();
  const served = namesIn((await (await fetch(`${url}/metrics`)).text()).match(/^# TYPE .*/gm)?.join() ?? '');
  const used = namesIn(read('deploy/monitoring/alerts.yml') + read('deploy/monitoring/grafana-dashboard.json'));
  expect(served).toEqual(expect.arrayContaining(used));
  expect(namesIn(read('docs/reference/proxy.md'))).toEqual(served);
});
