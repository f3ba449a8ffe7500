/**
 * Generates the lists of metrics and REST operations, and fails when their pages are stale.
 * `npx vitest run test/repository/reference-pages.test.ts -u` rewrites the pages.
 */
import { createClient } from '@millrace/client';
import { Registry } from '@prometheus-io/client';
import { expect, test, vi } from 'vitest';
import { between, file, serviceTask } from '../../broker/src/core/model/testing/bpmn-xml.ts';
import { startInProcessBroker } from '../../broker/src/in-process.ts';
import { apis } from '../../broker/src/shell/api/rest/api.ts';
import { unsupportedOperations } from '../../broker/src/shell/api/rest/unsupported-operations.ts';
import { code, table } from '../../tools/docs/markdown.ts';

const GENERATED = '<!-- Generated: npx vitest run test/repository/reference-pages.test.ts -u -->';

interface Metric {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  readonly labels: readonly string[];
}

function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): [string, T[]][] {
  return [...new Set(items.map(keyOf))].sort().map((key) => [key, items.filter((item) => keyOf(item) === key)]);
}

/** The histogram of job waits has no registration, and no sample before the first job. */
async function activateOneJob(address: string): Promise<void> {
  const client = createClient({ address, env: {} });
  try {
    await client.deploy({ name: 'p.bpmn', content: file(between('work', serviceTask('work'))) });
    await client.createInstance({ processId: 'process' });
    for await (const job of client.activateJobs({ type: 'work', lease: '1m', max: 1 })) expect(job.type).toBe('work');
  } finally {
    await client.close({ grace: 0 });
  }
}

/** Scrapes a broker. A metric without samples shows no labels, so those are taken from its registration. */
async function scrapeMetrics(): Promise<readonly Metric[]> {
  const registered = vi.spyOn(Registry.prototype, 'registerMetric');
  const broker = await startInProcessBroker();
  try {
    await activateOneJob(broker.address);
    const text = await (await fetch(`http://${broker.managementAddress}/metrics`)).text();
    const declared = registered.mock.calls.map(([metric]) => metric as unknown as { name: string; labelNames: string[] });
    return [...text.matchAll(/^# HELP (millrace_\w+) (.*)\n# TYPE \1 (\w+)$/gm)].map(([, name = '', help = '', type = '']) => {
      const sample = new RegExp(`^${name}(?:_count)?\\{(.*)\\}`, 'm').exec(text)?.[1] ?? '';
      const labels = declared.find((metric) => metric.name === name)?.labelNames ?? sample.match(/\w+(?==")/g) ?? [];
      return { name, type, help, labels };
    });
  } finally {
    registered.mockRestore();
    await broker.stop();
  }
}

function metricsPage(metrics: readonly Metric[]): string {
  const rows = groupBy(metrics, ({ name }) => name).flatMap(([, named]) =>
    named.map(({ name, type, labels, help }) => [code([name]), type, code(labels), help]),
  );
  return `# Metrics

${GENERATED}

Each broker serves these metrics at \`GET /metrics\` on the [management port](management.md), along with the standard
\`process_\` and \`nodejs_\` metrics. See [monitoring](../guide/monitoring.md) for scraping and alerts, and the
[worker protocol](worker-protocol.md#metrics) for the metrics of workers.

Metrics with the label \`process\` come from the [history](../guide/history.md), are reported by each partition's leader, and
[may require credentials](../guide/access.md#metrics).

${table(['Metric', 'Type', 'Labels', 'Description'], rows)}
`;
}

function operationsPage(): string {
  const resourceOf = (path: string): string => path.split('/')[1] ?? '';
  const sections = Object.entries(apis).map(([base, operations]) => {
    const rows = groupBy(operations, ({ path }) => resourceOf(path)).flatMap(([, group]) =>
      group.map(({ method, path, summary }) => [method, code([path]), summary]),
    );
    return `## Operations under \`${base}\`\n\n${table(['Method', 'Path', 'Description'], rows)}`;
  });
  const missing = unsupportedOperations.map((line) => line.split(' ')).map(([method = '', path = '']) => ({ method, path }));
  const missingRows = groupBy(missing, ({ path }) => resourceOf(path)).flatMap(([, group]) =>
    groupBy(group, ({ path }) => path).map(([path, same]) => [same.map(({ method }) => method).join(', '), code([path])]),
  );
  return `# REST operations

${GENERATED}

\`/v2\` is compatible with Camunda 8, and \`/v2/openapi.json\` has its schemas. \`/millrace/v1\` exists only in Millrace. See
[REST API](rest.md) for conventions and errors.

${sections.join('\n\n')}

## Unsupported operations

These ${missing.length} operations of Camunda's API, under \`/v2\`, return 501.

${table(['Methods', 'Path'], missingRows)}
`;
}

test('the page of metrics lists what a broker serves, each with a description', async () => {
  const metrics = await scrapeMetrics();
  expect(metrics.filter(({ help }) => help.endsWith('as the partition counts it'))).toEqual([]);
  await expect(metricsPage(metrics)).toMatchFileSnapshot('../../docs/reference/metrics.md');
});

test('the page of REST operations lists what the broker routes', async () => {
  await expect(operationsPage()).toMatchFileSnapshot('../../docs/reference/rest-operations.md');
});
