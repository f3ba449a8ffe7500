/**
 * Writes histograms of durations in the text format of Prometheus. The measuring code keeps its own buckets, which the library's histogram
 * type cannot import.
 */

export interface HistogramMetric {
  readonly name: string;
  readonly help: string;
  readonly label: string;
  /** Upper bounds of the buckets, in milliseconds. */
  readonly boundsMs: readonly number[];
}

/** The durations with one value of the label. */
interface Series {
  /** By bucket. The last element counts those above the last bound. */
  readonly counts: Float64Array;
  readonly sumMs: number;
}

/** Returns the histogram in the text format of Prometheus, in seconds. */
export function histogramText({ name, help, label, boundsMs }: HistogramMetric, series: Iterable<readonly [string, Series]>): string {
  const lines = [`# HELP ${name} ${help}`, `# TYPE ${name} histogram`];
  const bounds = [...boundsMs.map((boundMs) => String(boundMs / 1000)), '+Inf'];
  for (const [value, { counts, sumMs }] of series) {
    const labels = `${label}="${value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;
    let sum = 0;
    for (const [index, count] of counts.entries()) {
      sum += count;
      lines.push(`${name}_bucket{${labels},le="${bounds[index]}"} ${sum}`);
    }
    lines.push(`${name}_sum{${labels}} ${sumMs / 1000}`, `${name}_count{${labels}} ${sum}`);
  }
  return `${lines.join('\n')}\n`;
}
