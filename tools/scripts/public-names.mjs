/** Lists the names that programs and operators rely on, one a line: exports, members, commands, flags, routes and metrics. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import typescript from 'typescript';
import { listFiles } from './freshness.mjs';
import { root } from './run.mjs';

/** How long the broker may take for the little work that makes its metrics appear. */
const WORK_TIMEOUT = '60s';

const load = (path) => import(pathToFileURL(join(root, path)).href);

/**
 * The exports of each entry point, with their members and the words of their unions, also inherited ones.
 * @param {import('typescript').Program} program
 * @param {{ name: string, file: string }[]} entries file: the declarations
 * @returns {string[]}
 */
export function exportedNames(program, entries) {
  const checker = program.getTypeChecker();
  const { SymbolFlags } = typescript;
  const isOwn = (symbol) => symbol.declarations?.some((one) => !one.getSourceFile().fileName.includes('/node_modules/'));
  return entries.flatMap(({ name, file }) =>
    checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file))).flatMap((exported) => {
      const symbol = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      const path = `${name} ${exported.name}`;
      const types = [
        ...(symbol.flags & SymbolFlags.Type ? [checker.getDeclaredTypeOfSymbol(symbol)] : []),
        ...(symbol.flags & SymbolFlags.Value ? [checker.getTypeOfSymbol(symbol)] : []),
      ].flatMap((type) => (type.isUnion() ? type.types : [type]));
      const members = types.flatMap((type) => checker.getPropertiesOfType(type)).filter((one) => isOwn(one) && !/^(#|__)/.test(one.name));
      return [
        `${symbol.flags & SymbolFlags.Value ? 'value' : 'type'} ${path}`,
        ...members.map((member) => `member ${path}.${member.name}`),
        ...types.filter((type) => type.isStringLiteral()).map((type) => `word ${path} '${type.value}'`),
      ];
    }),
  );
}

/** @returns {Promise<string[]>} the commands of `millrace` with their flags, as the program hands them to its parser */
export async function commandNames() {
  const { Command } = createRequire(join(root, 'broker', 'package.json'))('commander');
  const namesOf = (command, above) =>
    [command.name(), ...command.aliases()].flatMap((word) => {
      const name = `${above} ${word}`;
      const flags = command.options.flatMap(({ long, short }) => [long, short].filter(Boolean));
      return [name, ...flags.map((flag) => `${name} ${flag}`), ...command.commands.flatMap((inner) => namesOf(inner, name))];
    });
  let names = [];
  Command.prototype.parseAsync = async function () {
    names = namesOf(this, 'command');
  };
  await (await load('broker/dist/cli/program.js')).run([]);
  return names;
}

/** @returns {string[]} the environment variables that the sources name, and the metrics and attributes of the SDK */
export function namesInSources() {
  const found = (folders, pattern) =>
    listFiles(folders, (path) => /(?<!\.test|\.suite)\.ts$/.test(path)).flatMap(
      (path) => readFileSync(join(root, path), 'utf8').match(pattern) ?? [],
    );
  const sdk = ['clients/typescript/src', 'workers/src'];
  return [
    ...found([...sdk, 'broker/src'], /\b(MILLRACE|ZEEBE|CAMUNDA)_[A-Z_]*[A-Z]\b/g).map((name) => `variable ${name}`),
    ...found(sdk, /(?<=')millrace\.(?!v1)[a-z_.]+(?=')/g).map((name) => `telemetry ${name}`),
    // A broker shows these only in a cluster, or while something is wrong.
    ...found(['broker/src/shell/api/management'], /(?<=')millrace_[a-z_]+(?=')/g).map((name) => `metric ${name}`),
  ];
}

/** @returns {Promise<string[]>} the routes and the metrics, with their labels, of a broker that has run one instance */
export async function servedNames() {
  const [{ resolveConfig, startBroker }, { createClient }] = await Promise.all([
    load('broker/dist/index.js'),
    load('clients/typescript/dist/index.js'),
  ]);
  const dataDir = mkdtempSync(join(tmpdir(), 'millrace-names-'));
  const flags = { dataDir, port: '0', managementPort: '0', restPort: '0' };
  const broker = await startBroker(resolveConfig({ flags, environment: {} }));
  const client = createClient({ address: broker.gatewayAddress, env: {}, deadline: WORK_TIMEOUT });
  try {
    await client.deploy(join(root, 'examples', 'first-worker', 'order.bpmn'));
    await client.createInstance({ processId: 'order' });
    for await (const job of client.activateJobs({
      type: 'charge-card',
      worker: 'names',
      lease: '1m',
      max: 1,
      requestTimeout: WORK_TIMEOUT,
    }))
      await client.completeJob({ jobKey: job.key });
    const { pages } = await (await fetch(`http://${broker.managementAddress}/no-such-page`)).json();
    const { paths } = await (await fetch(`http://${broker.restAddress}/v2/openapi.json`)).json();
    const metrics = await (await fetch(`http://${broker.managementAddress}/metrics`)).text();
    return [
      ...pages.map((page) => `management ${page}`),
      ...Object.entries(paths).flatMap(([path, methods]) =>
        Object.keys(methods).map((method) => `rest ${method.toUpperCase()} /v2${path}`),
      ),
      ...metricNames(metrics),
    ];
  } finally {
    await client.close();
    await broker.stop();
    rmSync(dataDir, { recursive: true, force: true });
  }
}

function metricNames(text) {
  const kinds = [...text.matchAll(/^# TYPE (millrace\w+) (\w+)/gm)].flatMap(([, name, kind]) => [
    `metric ${name}`,
    `metric ${name} is a ${kind}`,
  ]);
  // What the history counts has no sample before the history has caught up.
  const labels = [...text.matchAll(/^(millrace_(?:gateway|partition|exporter)\w+)\{(.*)\}/gm)].flatMap(([, name, all]) =>
    [...all.matchAll(/(\w+)="/g)].map(([, label]) => `metric ${name}{${label}}`),
  );
  return [...kinds, ...labels];
}
