/**
 * Draws how many process instances the broker completes with more partitions and more brokers. The costs of an instance
 * are those of the runs `processes` and `cluster` of the suite. Sizes that the machine could not run are calculated.
 */
import { median } from './bench-pairs.mjs';

const SIZE_MAX = 16;
const REPLICAS = 3;
/** Instances in a second between two lines of the grid. */
const GRID_STEP = 20_000;
const [WIDTH, HEIGHT, LEFT, RIGHT, TOP, BOTTOM] = [720, 400, 80, 24, 76, 48];

/**
 * Returns the instances in a second for so many partitions, each led by a process that has a core for itself.
 * `one`: microseconds of processor time for an instance in a single process. `twoProcesses` and `replicated`: the costs
 * with two processes and with three replicas, as multiples of that.
 */
export function scalingOf({ one, twoProcesses, replicated }) {
  // With two processes, each second instance is on the partition of the other process.
  const forwarding = 2 * (twoProcesses - 1);
  const perSecond = (size, followers) => (size * 1e6) / (one * (1 + (forwarding * (size - 1)) / size + followers));
  return { oneProcess: () => 1e6 / one, processes: (size) => perSecond(size, 0), brokers: (size) => perSecond(size, replicated - 1) };
}

/** Returns the chart as SVG, or undefined while one of the two runs has no result. */
export function scalingChartOf({ processes, cluster }) {
  if (processes === undefined || cluster === undefined) return undefined;
  const { bases, ratios } = processes.figures.cpu;
  const scaling = scalingOf({ one: median(bases), twoProcesses: median(ratios), replicated: median(cluster.figures.cpu.ratios) });
  const steps = Math.ceil(scaling.processes(SIZE_MAX) / GRID_STEP);
  const x = (size) => Math.round(LEFT + ((size - 1) / (SIZE_MAX - 1)) * (WIDTH - LEFT - RIGHT));
  const y = (perSecond) => Math.round(HEIGHT - BOTTOM - (perSecond / (steps * GRID_STEP)) * (HEIGHT - TOP - BOTTOM));
  const line = (from, value, colour, label) => {
    const points = Array.from({ length: SIZE_MAX - from + 1 }, (_, index) => `${x(from + index)} ${y(value(from + index))}`);
    return [
      `<path d="M${points.join(' L')}" fill="none" stroke="${colour}" stroke-width="2.5" stroke-dasharray="6 4"/>`,
      text(x(SIZE_MAX), y(value(SIZE_MAX)) - 8, label, ` text-anchor="end" fill="${colour}"`),
    ];
  };
  const grid = Array.from({ length: steps + 1 }, (_, step) => [
    `<path d="M${LEFT} ${y(step * GRID_STEP)}H${WIDTH - RIGHT}" stroke="#ddd"/>`,
    text(LEFT - 8, y(step * GRID_STEP) + 4, (step * GRID_STEP).toLocaleString('en-US'), ' text-anchor="end"'),
  ]);
  return `${[
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" font-family="sans-serif" font-size="13" fill="#222">`,
    '<title>Process instances in a second by partitions, in one process, in one process each, and in one broker each</title>',
    `<rect width="${WIDTH}" height="${HEIGHT}" fill="#fff"/>`,
    text(LEFT, 20, 'Instances with one task in a second, if each process has a core', ' font-size="15" font-weight="bold"'),
    text(LEFT, 38, `Points: from measured processor time (${processes.machine})`, ' fill="#555"'),
    text(LEFT, 54, 'Lines: calculated from it', ' fill="#555"'),
    ...grid.flat(),
    ...[1, 2, 3, 4, 8, 12, 16].map((size) => text(x(size), HEIGHT - BOTTOM + 20, size, ' text-anchor="middle"')),
    ...line(1, scaling.processes, '#2b7a3d', 'a process for each partition, one replica'),
    ...line(REPLICAS, scaling.brokers, '#1f5fa8', 'a broker for each partition, three replicas'),
    ...line(1, scaling.oneProcess, '#555', 'one process for all'),
    ...[1, 2].map((size) => `<circle cx="${x(size)}" cy="${y(scaling.processes(size))}" r="4" fill="#2b7a3d"/>`),
    text((LEFT + WIDTH - RIGHT) / 2, HEIGHT - 8, 'partitions', ' text-anchor="middle"'),
    '</svg>',
  ].join('\n')}\n`;
}

function text(x, y, content, attributes) {
  return `<text x="${x}" y="${y}"${attributes}>${content}</text>`;
}
