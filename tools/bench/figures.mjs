/** The figures of a benchmark: one object for each line of JSON that it prints. */
import { writeFileSync } from 'node:fs';
import { run } from '../support/run.mjs';

/**
 * Figures are refused if a broker waited longer for a processor than this share of the time that it had one, or if
 * other programs used more than this share of the processors.
 */
const NOISE_SHARE_MAX = 0.25;
/** Runs until one is quiet enough. */
const RUNS_MAX = 3;

/** Returns the command that runs a benchmark. */
export function benchCommand(name, flags) {
  return ['node', '--enable-source-maps', `test/bench/${name}.ts`, ...flags];
}

/**
 * Runs a benchmark until it is not disturbed. Nested members are named `a.b`. `echo`: also prints what the
 * benchmark prints.
 */
export async function quietFigures(command, { env = {}, echo = false, isNoiseAccepted }) {
  for (let left = RUNS_MAX; ; left--) {
    const { code, output } = await run(command, { env, echo });
    if (code !== 0) throw new Error(`Expected figures, but the benchmark ended with ${code}: ${output}`);
    const figures = output.split('\n').flatMap((line) => (line.startsWith('{') ? [flat(JSON.parse(line))] : []));
    const waited = Math.max(0, ...figures.map(({ waitedShare = 0 }) => waitedShare));
    const others = Math.max(0, ...figures.map(({ othersShare = 0 }) => othersShare));
    if (isNoiseAccepted || Math.max(waited, others) <= NOISE_SHARE_MAX) return figures;
    const what = waited > others ? 'the broker waited for a processor for' : 'other programs used the processors for';
    const share = `${what} ${Math.round(Math.max(waited, others) * 100)} % of the time (limit ${NOISE_SHARE_MAX * 100} %)`;
    if (left === 1) throw new Error(`Expected a quiet machine, but ${share}. --noisy accepts such figures`);
    console.error(`again, because ${share}`);
  }
}

function flat(value, prefix = '') {
  return Object.entries(value).reduce(
    (all, [name, part]) => ({
      ...all,
      ...(typeof part === 'object' && part !== null ? flat(part, `${prefix}${name}.`) : { [prefix + name]: part }),
    }),
    {},
  );
}

/** Prints a table for each sequence of lines with the same members. */
export function printTables(lines) {
  let last = '';
  for (const line of lines) {
    const head = `| ${Object.keys(line).join(' | ')} |`;
    if (head !== last) console.log(`\n${head}\n|${'---|'.repeat(Object.keys(line).length)}`);
    console.log(`| ${Object.values(line).join(' | ')} |`);
    last = head;
  }
}

const ROW = 28;
const LABEL = 300;
const BAR = 480;

/** Writes a chart with a bar for each line that has this figure. */
export function writeChart(path, lines, figure) {
  const bars = lines.filter((line) => typeof line[figure] === 'number');
  if (bars.length === 0)
    throw new Error(`Expected lines with the figure '${figure}', but there are only ${Object.keys(lines[0] ?? {}).join(', ')}`);
  const most = Math.max(...bars.map((line) => line[figure]));
  const rows = bars.map((line, index) => {
    const y = (index + 1) * ROW;
    // What comes before the first fraction or text of a line says what was measured.
    const label = Object.entries(line)
      .slice(0, 2)
      .map(([name, value]) => (typeof value === 'string' ? value : `${name} ${value}`))
      .join(', ');
    const width = (line[figure] / most) * BAR;
    return `<text x="${LABEL - 8}" y="${y + 18}" text-anchor="end">${escaped(label)}</text><rect x="${LABEL}" y="${y + 4}" width="${width.toFixed(1)}" height="${ROW - 8}" fill="#2a7f4f"/><text x="${(LABEL + width + 6).toFixed(1)}" y="${y + 18}">${line[figure]}</text>`;
  });
  const height = (bars.length + 1) * ROW + 8;
  const title = `<text x="8" y="18" font-weight="bold">${escaped(figure)}</text>`;
  writeFileSync(
    path,
    `<svg xmlns="http://www.w3.org/2000/svg" width="${LABEL + BAR + 80}" height="${height}" font-family="sans-serif" font-size="13"><rect width="100%" height="100%" fill="white"/>${title}${rows.join('')}</svg>\n`,
  );
}

export function escaped(text) {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}
