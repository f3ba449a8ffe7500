/** Writes the page of results and its chart from the stored results of `npm run bench suite`. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../support/run.mjs';
import { escaped } from './figures.mjs';
import { median } from './pairs.mjs';
import { BASE_COMMIT, opponentOf, runs, subjects } from './runs.mjs';

export const RESULTS_FILE = 'test/bench/results.json';
/** The page says so if a run had fewer pairs. */
const PAIRS_MIN = 5;
/** A smaller ratio is written as 1/N. */
const FRACTION_MAX = 0.01;

/** Returns the last result of each run, by its ID. */
export function readResults() {
  return JSON.parse(readFileSync(join(root, RESULTS_FILE), 'utf8'));
}

/** Returns the text of the page and of the chart, by their paths. */
export function filesOf(results) {
  return { 'test/bench/results.md': pageOf(results), 'test/bench/results.svg': chartOf(results) };
}

export function writePage(results) {
  for (const [path, text] of Object.entries(filesOf(results))) writeFileSync(join(root, path), text);
}

/** Each figure of these runs, with what was measured and whether it meets its bar. */
function rowsOf(some, results) {
  return some.flatMap((run) =>
    run.figures.map((figure) => {
      const result = results[run.id];
      const measured = result?.figures[figure.id];
      const amount = measured && median(measured.ratios ?? measured.values);
      const bar = figure.atMost ?? figure.atLeast;
      const isMet = figure.atMost === undefined ? amount >= bar : amount <= bar;
      const verdict = measured === undefined ? 'not measured' : bar === undefined ? 'measured' : isMet ? 'met' : 'missed';
      return { run, figure, result, measured, amount, bar, verdict };
    }),
  );
}

function shown(number) {
  if (number > 0 && number < FRACTION_MAX) return `1/${Math.round(1 / number)}`;
  return number.toLocaleString('en-US', { maximumSignificantDigits: 3 });
}

/** A ratio has no unit, whatever that of its values is. */
function amountText({ base, unit }, number) {
  return base === undefined && unit !== undefined ? `${shown(number)} ${unit}` : shown(number);
}

function barText({ figure, bar }) {
  return bar === undefined ? '' : `${figure.atMost === undefined ? 'at least' : 'at most'} ${amountText(figure, bar)}`;
}

function cellsOf(row) {
  const { run, figure, result, measured, amount, verdict } = row;
  const command = `\`npm run bench suite -- --only ${run.id}\``;
  const text = opponentOf(run) === BASE_COMMIT ? `${figure.text} (*)` : figure.text;
  if (measured === undefined) return [text, '', barText(row), verdict, '', command];
  const { values, bases, ratios = [] } = measured;
  const sides = bases && figure.unit ? ` (${shown(median(values))} and ${shown(median(bases))} ${figure.unit})` : '';
  const doubts = [result.isNoiseAccepted && 'noise accepted', result.pairs < PAIRS_MIN && `fewer than ${PAIRS_MIN} pairs`];
  const said = [verdict === 'missed' ? '**missed**' : verdict, ...doubts.filter(Boolean)].join(', ');
  return [text, amountText(figure, amount) + sides, barText(row), said, ratios.map(shown).join(', '), command];
}

function table(head, lines) {
  return [`| ${head.join(' | ')} |`, `|${'---|'.repeat(head.length)}`, ...lines.map((cells) => `| ${cells.join(' | ')} |`)].join('\n');
}

/** Returns the figures of these runs as a table; with `isShown`, a part of them. */
export function tableOf(some, results, isShown = (_row) => true) {
  const head = ['What', 'Figure', 'Bar', 'Result', 'Ratios of the pairs', 'Command'];
  return table(head, rowsOf(some, results).filter(isShown).map(cellsOf));
}

const hasBar = ({ bar }) => bar !== undefined;

function runCellsOf(run, result) {
  const [name, ...flags] = [...run.bench.split(' '), ...(opponentOf(run) ? ['--against', opponentOf(run)] : [])];
  const covered = [...run.letters].map((letter) => `${letter}: ${subjects[letter]}`).join('; ');
  const command = ['npm run bench', name, ...(flags.length > 0 ? ['--', ...flags] : [])].join(' ');
  const measured = result === undefined ? 'not measured' : `${result.date}, commit ${result.commit}, ${result.machine}`;
  return [`\`${run.id}\``, covered, run.minutes, `\`${command}\``, measured];
}

function pageOf(results) {
  const bars = rowsOf(runs, results).filter(hasBar);
  const counts = ['met', 'missed', 'not measured'].map((one) => `${bars.filter(({ verdict }) => verdict === one).length} ${one}`);
  const runLines = runs.map((run) => runCellsOf(run, results[run.id]));
  return `# Results of the suite

\`npm run bench suite\` writes this page from [its results](results.json). Do not change it by hand. It guards against
regressions; the figures for users are on the [performance](../../docs/performance.md) page.

- An instance has one task and 460 bytes of variables, unless the row says otherwise.
- "CPU" is processor time, summed over all threads. \`us\` is a microsecond.
- A figure without a unit is a ratio or a share. Both sides of a ratio ran in turn, and the figure is the median of these pairs.
- (*) is a ratio to our commit ${BASE_COMMIT}.
- A stop is a time in which the main thread of a broker answers nobody, as processor time.

## Bars

Of ${bars.length} bars: ${counts.join(', ')}.

![Each figure as a multiple of its bar](results.svg)

${tableOf(runs, results, hasBar)}

## Figures without a bar

${tableOf(runs, results, (row) => !hasBar(row))}

## Runs

The letters name the subjects that the suite covers. The minutes are for five pairs on two cores.

${table(['ID', 'Subjects', 'Minutes', 'Benchmark', 'Measured'], runLines)}
`;
}

/** Sizes of the chart, in pixels. `BAR` is the length of a figure that equals its bar. */
const ROW = 24;
const LABEL = 620;
const BAR = 120;
const NOTE = 220;
/** A longer line is cut off at this multiple of its bar. */
const MULTIPLE_MAX = 2.5;
const colours = { met: '#2a7f4f', missed: '#b3261e', 'not measured': 'none' };

/** Draws each figure as a multiple of its bar. A bar of 0 has no multiples. */
function chartOf(results) {
  const rows = rowsOf(runs, results).filter(({ bar }) => bar > 0);
  const drawn = rows.map((row, index) => {
    const { figure, amount, bar, verdict } = row;
    const y = (index + 1) * ROW;
    // So a line beyond the mark is a missed bar, also for "at least".
    const multiple = amount === undefined ? 0 : figure.atMost === undefined ? bar / amount : amount / bar;
    const note = amount === undefined ? verdict : `${verdict}: ${amountText(figure, amount)}, ${barText(row)}`;
    return [
      `<text x="${LABEL - 8}" y="${y + 16}" text-anchor="end">${escaped(figure.text)}</text>`,
      `<rect x="${LABEL}" y="${y + 4}" width="${(Math.min(multiple, MULTIPLE_MAX) * BAR).toFixed(1)}" height="${ROW - 8}" fill="${colours[verdict]}"/>`,
      `<text x="${LABEL + MULTIPLE_MAX * BAR + 8}" y="${y + 16}">${note}</text>`,
    ].join('');
  });
  const height = (rows.length + 1) * ROW + 8;
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${LABEL + MULTIPLE_MAX * BAR + NOTE}" height="${height}" font-family="sans-serif" font-size="13">
<rect width="100%" height="100%" fill="white"/>
${drawn.join('\n')}
<path d="M${LABEL + BAR} ${ROW}V${height - 8}" stroke="black"/><text x="${LABEL + BAR}" y="16" text-anchor="middle">the bar</text>
</svg>
`;
}
