/**
 * `npm run bench suite [-- --only ID,ID]` does the runs of runs.mjs. After each one it stores the figures, and
 * writes the page of results. With `--against COMMIT`, or with flags for the benchmarks, it only prints them.
 */
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { join } from 'node:path';
import { inWords, root } from '../support/run.mjs';
import { benchCommand, quietFigures } from './figures.mjs';
import { RESULTS_FILE, readResults, tableOf, writePage } from './page.mjs';
import { runPairs } from './pairs.mjs';
import { DATA_FOLDER, opponentOf, runs } from './runs.mjs';

/** Digits of a stored ratio. */
const RATIO_DIGITS = 4;

/** Returns the exit code: 1 if a run failed. A missed bar is a result, and no failure. */
export async function runSuite(given, { against, pairs, isNoiseAccepted }) {
  const at = given.indexOf('--only');
  const ids = at < 0 ? runs.map(({ id }) => id) : (given[at + 1] ?? '').split(',');
  const flags = at < 0 ? given : given.toSpliced(at, 2);
  const chosen = ids.flatMap(runsNamed);
  if (chosen.includes(undefined)) {
    console.error(`Expected --only with some of ${runs.map(({ id }) => id).join(', ')}, but got '${ids.join(',')}'.`);
    return 2;
  }
  const options = { commit: against, pairs, isNoiseAccepted, flags };
  const isStored = against === '' && flags.length === 0;
  const measured = {};
  const removeFolders = () => rmSync(join(root, DATA_FOLDER), { recursive: true, force: true });
  // What an interrupted suite has left may be of another commit.
  removeFolders();
  for (const [index, run] of chosen.entries()) {
    const left = chosen.slice(index).reduce((sum, { minutes }) => sum + minutes, 0);
    console.log(`\n${run.id}: about ${run.minutes} of the ${left} minutes that are left`);
    const startedAtMs = Date.now();
    try {
      measured[run.id] = await resultOf(run, options);
    } catch (error) {
      console.error(`${run.id} failed: ${error.message}`);
      continue;
    }
    console.log(`\n${tableOf([run], measured)}\n\n${run.id} took ${inWords(Date.now() - startedAtMs)}`);
    if (isStored) store(run.id, measured[run.id]);
  }
  removeFolders();
  if (chosen.length > 1) console.log(`\n${tableOf(chosen, measured)}`);
  if (!isStored) console.log(`\n${RESULTS_FILE} stays as it is, because these runs had other flags or another commit.`);
  return chosen.every(({ id }) => id in measured) ? 0 : 1;
}

/** The run with this ID, or all whose IDs begin with it and a dash. Undefined if there is none. */
function runsNamed(name) {
  const group = runs.filter(({ id }) => id.startsWith(`${name}-`));
  return runs.find(({ id }) => id === name) ?? (group.length > 0 ? group : undefined);
}

function store(id, result) {
  const results = { ...readResults(), [id]: result };
  writeFileSync(join(root, RESULTS_FILE), `${JSON.stringify(results, null, 2)}\n`);
  writePage(results);
}

async function resultOf(run, { commit, pairs, isNoiseAccepted, flags }) {
  const [name, ...own] = run.bench.split(' ');
  const all = [...own, ...(run.pairs === 'rounds' ? ['--rounds', String(pairs)] : []), ...flags];
  const against = opponentOf(run, commit);
  const about = {
    date: new Date().toISOString().slice(0, 10),
    commit: ownCommit(),
    machine: `${availableParallelism()} cores of ${cpus()[0]?.model}, ${Math.round(totalmem() / 2 ** 30)} GB, Node ${process.versions.node}`,
    command: ['npm run bench', name, '--', ...all, ...(against ? ['--against', against, '--pairs', pairs] : [])].join(' '),
    ...(run.pairs && { pairs }),
    isNoiseAccepted,
  };
  const sides = against ? await runPairs(name, (bench) => benchCommand(bench, all), against, pairs, isNoiseAccepted) : [];
  while (sides.length < (run.pairs === 'repetition' ? pairs : 1))
    sides.push({ own: await quietFigures(benchCommand(name, all), { echo: true, isNoiseAccepted }) });
  return { ...about, figures: Object.fromEntries(run.figures.map((figure) => [figure.id, measuredOf(figure, sides)])) };
}

/** Returns the values of a figure, and with a base also the ratios. `sides`: the lines of both sides of each pair. */
export function measuredOf({ value, base }, sides) {
  const values = valuesOf(value, sides);
  if (base === undefined) return { values };
  const bases = valuesOf(base, sides);
  if (bases.length !== values.length || bases.includes(0))
    throw new Error(`Expected a base above 0 for each of ${values.join(', ')}, but got ${bases.join(', ')}`);
  return { values, bases, ratios: values.map((one, index) => Number((one / bases[index]).toPrecision(RATIO_DIGITS))) };
}

function valuesOf({ side, name, where }, sides) {
  return sides.flatMap(({ [side]: all }) => {
    const lines = all.filter((line) => name in line && Object.entries(where).every(([member, wanted]) => line[member] === wanted));
    // The figures of work that went wrong say nothing.
    if (lines.length === 0 || lines.some((line) => !Number.isFinite(line[name]) || line.errors > 0 || line.error !== undefined))
      throw new Error(`Expected the figure ${name} of ${JSON.stringify(where)} without errors, but got ${JSON.stringify(all)}`);
    return lines.map((line) => line[name]);
  });
}

/** The commit of this build. Changed pages do not count: the suite itself writes some. */
function ownCommit() {
  const git = (...flags) => execFileSync('git', flags, { cwd: root, encoding: 'utf8' }).trim();
  return (
    git('rev-parse', '--short=7', 'HEAD') +
    (git('status', '--porcelain', '--', ':!docs', ':!test/bench/results.*') === '' ? '' : ' with changes')
  );
}
