/** The tables of the broker's figures on the performance page: absolute values from the stored results of the suite. */
import { median } from './bench-pairs.mjs';
import { runs } from './bench-runs.mjs';

const MARKED_TABLE = /(<!-- npm run bench suite writes this table -->\n)(?:\|.*\n)*/;
const MARKED_DEFAULTS = /(<!-- npm run bench suite writes the table of default settings -->\n)(?:\|.*\n)*/;
const MARKED_RATIOS = /(<!-- npm run bench suite writes the table of ratios -->\n)(?:\|.*\n)*/;

/** Text, run, figure and unit of each row. `bases` takes the other side of a pair. */
const ROWS = [
  ['CPU per instance, 64 at a time, without history', 'cpu', 'plain', 'µs'],
  ['The same with the history in SQLite, which is the default', 'cpu', 'read-model', 'µs'],
  ['The same without history, for broker, client and worker together', 'sdk', 'cpu', 'µs'],
  ['CPU per instance of three brokers together', 'cluster', 'cpu', 'µs'],
  ['CPU per instance with ten tasks', 'shapes', 'tasks', 'µs'],
  ['CPU per instance with a message and a task', 'shapes', 'message', 'µs'],
  ['CPU per instance with an exporter to files', 'exporter', 'files-cpu', 'µs'],
  ['Latency from creation to end, one at a time, median', 'lone', 'time', 'ms'],
  ['Latency from creation to job at half of the peak load, p99', 'latency', 'job', 'ms'],
  ['Latency of an accepted creation at four times the peak load, p99', 'overload', 'wait', 'ms'],
  ['Start after `kill -9` until the first job, with 100,000 waiting instances', 'restart', 'time', 'ms'],
  ['The same with 1,000,000', 'restart-million', 'time', 'ms'],
  ['Memory for each waiting instance after a start', 'restart', 'memory', 'bytes'],
  ['Longest event-loop pause with 1,000,000 waiting instances', 'million', 'waiting-stop', 'ms'],
  ['CPU per instance of Temporal with its PostgreSQL', 'temporal', 'cpu', 'µs', 'bases'],
];

/**
 * Returns the page with its marked tables written anew. Rows that were not measured are left out.
 * @param {string} page
 * @param {Record<string, { commit: string, figures: Record<string, Record<string, number[]>> }>} results
 * @returns {string}
 */
export function withHeadlineTable(page, results) {
  const lines = ROWS.flatMap(([text, run, figure, unit, side = 'values']) => {
    const values = results[run]?.figures[figure]?.[side];
    if (values === undefined) return [];
    const amount = `${rounded(median(values))} ${unit}`.trim();
    return [`| ${text} | ${amount} | \`${run}\` |\n`];
  });
  const measured = runs.filter(({ id }) => id.startsWith('default-') && id in results);
  const defaults = measured.flatMap((run) => defaultLinesOf(run, results[run.id].figures));
  const ratios = measured.flatMap((run) => ratioLinesOf(run, results[run.id].figures));
  return page
    .replace(MARKED_TABLE, tableWith(['What', 'Result', 'ID'], lines))
    .replace(MARKED_DEFAULTS, tableWith(['Load', 'Instances per second', 'Server CPU', 'CPU with the client', 'p50', 'p99'], defaults))
    .replace(MARKED_RATIOS, tableWith(['Ratio', 'Median', 'Range'], ratios));
}

/** Returns what replaces a marked table. */
function tableWith(head, lines) {
  return (_all, mark) => `${mark}| ${head.join(' | ')} |\n|${'---|'.repeat(head.length)}\n${lines.join('')}`;
}

function rounded(number) {
  return number.toLocaleString('en-US', { maximumSignificantDigits: 2 });
}

/** Our figures of a run, and below them those of BullMQ. */
function defaultLinesOf({ what, pairs }, figures) {
  const lineOf = (text, side) => {
    const cells = Object.entries({ rate: '', server: ' µs', both: ' µs', p50: ' ms', p99: ' ms' });
    return `| ${text} | ${cells.map(([id, unit]) => rounded(median(figures[id][side])) + unit).join(' | ')} |\n`;
  };
  return [lineOf(what, 'values'), ...(pairs === 'bullmq' ? [lineOf('The same with BullMQ', 'bases')] : [])];
}

/** Ratios to a peer. Those to our own commits, and all targets, are on the page of results. */
function ratioLinesOf(run, figures) {
  if (run.pairs !== 'bullmq') return [];
  return run.figures.map(({ id, text }) => {
    const { ratios } = figures[id];
    return `| ${text} | ${rounded(median(ratios))} | ${rounded(Math.min(...ratios))} to ${rounded(Math.max(...ratios))} |\n`;
  });
}
