/**
 * Runs a benchmark with this build and with another one, or another engine, in turn, and prints the ratios of their
 * figures. The speed of a machine changes from minute to minute, and both of a pair have the same.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { buildCommit, commitId, programIn } from '../build/built-commit.mjs';
import { quietFigures } from './figures.mjs';

/** The other engines, and the benchmarks whose work they can do. */
const peers = {
  bullmq: ['end-to-end'],
  celery: ['django'],
  dbos: ['end-to-end', 'output'],
  operaton: ['one-task'],
  rabbitmq: ['end-to-end'],
  temporal: ['one-task'],
};
/** For these, test/bench/peer.ts starts the engine. The others do it themselves. */
const RUN_BY_PEER = ['end-to-end', 'one-task'];

/** Returns what runs in turn with a benchmark: its command and its environment. */
async function opponentOf(name, against, commandOf) {
  if (!Object.hasOwn(peers, against)) return { command: commandOf(name), env: { OTHER_BUILD: programIn(await builtFolderOf(against)) } };
  if (!peers[against].includes(name))
    throw new Error(`Expected the benchmark ${peers[against].join(' or ')} for --against ${against}, but got '${name}'`);
  return { command: [...commandOf(RUN_BY_PEER.includes(name) ? 'peer' : name), '--engine', against], env: {} };
}

/** Returns the folder of a checkout or commit, which it builds if need be. `engines`: what else the error offers. */
export async function builtFolderOf(against, engines = Object.keys(peers)) {
  if (existsSync(programIn(against))) return resolve(against);
  const id = commitId(against);
  if (id !== undefined) return await buildCommit(id);
  throw new Error(`Expected --against with a built checkout, a commit or one of ${engines.join(', ')}, but got '${against}'`);
}

/**
 * Runs the benchmark `name` and the opponent in turn. `commandOf` returns the command of a benchmark. Returns the lines
 * of both sides of each pair.
 */
export async function runPairs(name, commandOf, against, pairs, isNoiseAccepted) {
  const { command, env } = await opponentOf(name, against, commandOf);
  const runs = [];
  for (let pair = 1; pair <= pairs; pair++) {
    console.log(`pair ${pair} of ${pairs}`);
    const own = await quietFigures(commandOf(name), { echo: true, isNoiseAccepted });
    runs.push({ own, other: await quietFigures(command, { env, echo: true, isNoiseAccepted }) });
  }
  return runs;
}

/** Runs such pairs, and prints a table for each line of figures. Returns the medians, a line for each side. */
export async function comparePairs(name, commandOf, against, pairs, isNoiseAccepted) {
  const lines = comparedLines(await runPairs(name, commandOf, against, pairs, isNoiseAccepted));
  for (const { about, figures } of lines) {
    console.log(`\n${about}\n\n| Figure | This build | ${against} | Ratio | Ratios of the pairs |\n|---|---|---|---|---|`);
    for (const { name: figure, own, other, ratio, ratios } of figures)
      console.log(`| ${[figure, own, other, ratio.toPrecision(2), ratios.map((one) => one.toPrecision(2)).join(' ')].join(' | ')} |`);
  }
  const sides = lines.flatMap(({ about, otherAbout, figures }) =>
    Object.entries({ own: about, other: otherAbout }).map(([side, text]) => ({
      side: side === 'own' ? 'this build' : against,
      about: text.split(', ', 2).join(', '),
      ...Object.fromEntries(figures.map((figure) => [figure.name, figure[side]])),
    })),
  );
  // Several lines of this build can have the same one of another engine.
  return sides.filter(({ side, about }, index) => sides.findIndex((one) => one.side === side && one.about === about) === index);
}

/**
 * The medians of both sides and of the ratios of all pairs, for each line of this build. `runs`: the lines of both
 * sides of each pair. Another build prints the same lines, or none with a read model. Another engine prints only one
 * for each number of instances in flight.
 */
export function comparedLines(runs) {
  return (runs[0]?.own ?? []).map((line, index) => {
    const pairs = runs.map(({ own, other }) => [own[index], own.length === other.length ? other[index] : counterpartOf(line, other)]);
    const valuesOf = (name) => pairs.map(([own, other]) => [own?.[name], other?.[name]]);
    const measured = Object.keys(line).filter((name) => {
      const values = valuesOf(name).flat();
      return values.every((value) => typeof value === 'number') && values.some((value) => value !== values[0]);
    });
    const [about, otherAbout] = (pairs[0] ?? []).map((one = {}) =>
      Object.entries(one)
        .filter(([name]) => pairs[0]?.every((both) => name in (both ?? {})) && !measured.includes(name))
        .map(([name, value]) => `${name} ${value}`)
        .join(', '),
    );
    const figures = measured.map((name) => {
      const ratios = valuesOf(name).map(([own, other]) => own / other);
      const [own, other] = [0, 1].map((side) => median(valuesOf(name).map((pair) => pair[side])));
      return { name, own, other, ratio: median(ratios), ratios };
    });
    return { about, otherAbout, figures };
  });
}

function counterpartOf(line, others) {
  const alike = others.filter(({ inFlight }) => inFlight === line.inFlight);
  return alike.find(({ protocol }) => protocol === line.protocol) ?? alike[0];
}

export function median(values) {
  const sorted = [...values].sort((left, right) => left - right);
  const middle = (sorted.length - 1) / 2;
  return (sorted[Math.floor(middle)] + sorted[Math.ceil(middle)]) / 2;
}
