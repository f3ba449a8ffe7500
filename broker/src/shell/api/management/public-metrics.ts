/** What a scrape without credentials may see of the metrics. */
import type { Registry } from '@prometheus-io/client';

/** Labels that name a process or a job type. */
const PRIVATE_LABELS: ReadonlySet<string> = new Set(['process', 'type']);

/** Writes metrics in the text format of Prometheus. Without `showsProcesses`, those that name one are not even collected. */
export async function metricsText(registry: Registry, showsProcesses: boolean): Promise<string> {
  if (showsProcesses) return await registry.metrics();
  const texts = registry.getMetricsAsArray().map(async (metric) => {
    // The library's types leave the labels out.
    const { name, help, type, labelNames } = metric as typeof metric & { readonly labelNames: readonly string[] };
    const isPrivate = name.startsWith('millrace_') && labelNames.some((label) => PRIVATE_LABELS.has(label));
    return isPrivate ? `# HELP ${name} ${help}\n# TYPE ${name} ${type}` : await registry.getSingleMetricAsString(name);
  });
  return `${(await Promise.all(texts)).join('\n\n')}\n`;
}
