/** Draws the lines and axes of a chart with uPlot. Pointer and keys are handled in `chart.tsx`. */
import uPlot from 'uplot';
import { day, duration, timeOfDay } from '../words.ts';

/** What a chart shows. Times are in milliseconds since 1970. */
export interface Plotted {
  readonly fromMs: number;
  readonly resolutionMs: number;
  /** For each line, a figure for each interval. */
  readonly figures: readonly (readonly (number | null)[])[];
}

export interface Plot {
  show(plotted: Plotted): void;
  close(): void;
}

/** Room around the lines, px. The CSS of `.chart-area` must have the same values. */
const MARGIN = { top: 8, right: 4, bottom: 22, left: 56 };
/** The width of the widest label on the time axis, px. */
const TICK_WIDTH = 48;
const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const roundNumbers = (powers: number): number[] =>
  Array.from({ length: powers }, (_, power) => [1, 2, 5].map((one) => one * 10 ** power)).flat();
/** Distances between two lines of the grid. Those of durations are whole in the unit in which they are written. */
const COUNT_STEPS = roundNumbers(12);
const DURATION_STEPS = [
  ...roundNumbers(4),
  ...[10, 20, 60].map((n) => n * SECOND),
  ...[2, 5, 10, 20, 60].map((n) => n * MINUTE),
  ...[2, 4, 12].map((n) => n * HOUR),
  ...roundNumbers(6).map((n) => n * DAY),
];
/** Lines of the grid above that of 0. */
const GRID_LINES_MAX = 3;

function shortCount(value: number): string {
  if (value >= 1e6) return `${value / 1e6}M`;
  return value >= 1e3 ? `${value / 1e3}k` : String(value);
}

function tickText(ms: number): string {
  const at = new Date(ms);
  return at.getHours() + at.getMinutes() === 0 ? day(at, false) : timeOfDay(at);
}

/** The labels of the time axis. A label that the right edge would cut off is left empty. */
function tickTexts(plot: uPlot, ticks: readonly number[]): string[] {
  const endPx = plot.width - MARGIN.left;
  const { min = 0, max = 1 } = plot.scales['x'] ?? {};
  const placeOf = (ms: number): number => ((ms - min) / (max - min)) * (endPx - MARGIN.right);
  return ticks.map((ms) => (placeOf(ms) + TICK_WIDTH / 2 > endPx ? '' : tickText(ms)));
}

/** The indexes of the values that have no neighbour. A line cannot show them, so they are drawn as points. */
function aloneIn(plot: uPlot, line: number): number[] {
  const figures = Array.from(plot.data[line] ?? []);
  const isSet = (index: number): boolean => typeof figures[index] === 'number';
  return figures.flatMap((_, index) => (isSet(index) && !isSet(index - 1) && !isSet(index + 1) ? index : []));
}

function optionsOf(container: HTMLElement, colours: readonly string[], isDuration: boolean, span: () => uPlot.Range.MinMax): uPlot.Options {
  const style = getComputedStyle(container);
  const colour = (name: string) => (): string => style.getPropertyValue(name);
  const axis = { stroke: colour('--dim'), font: `11px ${style.fontFamily}`, ticks: { show: false }, gap: 6 };
  const steps = isDuration ? DURATION_STEPS : COUNT_STEPS;
  const stepFor = (max: number): number => steps.find((step) => step * GRID_LINES_MAX >= max) ?? max;
  return {
    width: container.clientWidth,
    height: container.clientHeight,
    ms: 1,
    padding: [MARGIN.top, MARGIN.right, 0, 0],
    cursor: { show: false },
    legend: { show: false },
    scales: {
      x: { range: span },
      y: { range: (_plot, _min, max) => [0, max > 0 ? Math.ceil(max / stepFor(max)) * stepFor(max) : 1] },
    },
    axes: [
      { ...axis, size: MARGIN.bottom, space: 56, grid: { show: false }, values: tickTexts },
      {
        ...axis,
        size: MARGIN.left,
        grid: { stroke: colour('--line'), width: 1 },
        splits: (_plot, _axis, _min, max) => Array.from({ length: Math.round(max / stepFor(max)) + 1 }, (_, line) => line * stepFor(max)),
        values: (_plot, ticks) => ticks.map((tick) => (isDuration && tick > 0 ? duration(tick).replace('.0', '') : shortCount(tick))),
      },
    ],
    series: [
      {},
      ...colours.map((name) => ({
        stroke: colour(name),
        width: 1.5,
        ...(!isDuration && { fill: (): string => `color-mix(in srgb, ${colour(name)()} 9%, transparent)` }),
        points: { show: false, filter: aloneIn, size: 4, fill: colour(name) },
      })),
    ],
  };
}

/** `colours`: names of CSS variables, one for each line. The plot follows the size of its container, the theme and the language. */
export function openPlot(container: HTMLElement, colours: readonly string[], isDuration: boolean): Plot {
  let plot: uPlot | undefined;
  let shown: Plotted | undefined;
  const span = (): uPlot.Range.MinMax => {
    const { fromMs = 0, resolutionMs = 0, figures = [] } = shown ?? {};
    return [fromMs, fromMs + resolutionMs * (figures[0]?.length ?? 0)];
  };
  const show = (plotted: Plotted | undefined): void => {
    shown = plotted;
    if (plotted === undefined || container.clientWidth === 0) return;
    const { fromMs, resolutionMs, figures } = plotted;
    const data = [(figures[0] ?? []).map((_, index) => fromMs + (index + 0.5) * resolutionMs), ...figures] as uPlot.AlignedData;
    if (plot === undefined) plot = new uPlot(optionsOf(container, colours, isDuration, span), data, container);
    else plot.setData(data);
  };
  const sizes = new ResizeObserver(() => {
    if (plot === undefined) show(shown);
    else if (plot.width !== container.clientWidth) plot.setSize({ width: container.clientWidth, height: container.clientHeight });
  });
  sizes.observe(container);
  const looks = new MutationObserver(() => show(shown));
  looks.observe(document.documentElement, { attributeFilter: ['data-theme', 'lang'] });
  return {
    show,
    close() {
      sizes.disconnect();
      looks.disconnect();
      plot?.destroy();
    },
  };
}
