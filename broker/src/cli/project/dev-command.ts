/** `millrace dev`: runs a broker, and deploys the models of a folder again at each change. */
import { readFileSync, statSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, createClient, type Deployed } from '@millrace/client';
import { startBroker } from '../../app/broker.ts';
import { type Config, ConfigError, type ConfigSources, resolveConfig } from '../../app/config/config.ts';
import { EXIT, UsageError } from '../exit.ts';
import { createLogger } from '../logger.ts';
import { nextSignal, secondSignal } from '../next-signal.ts';
import { printError } from '../output.ts';
import { printableLines } from '../terminal.ts';
import { type FolderState, leftOut, lookAt, stampOf } from './model-folder.ts';
import { loadModules } from './process-modules.ts';

/** The folder is polled: file events get lost in containers and on network drives, and would need a watch on node_modules. */
const POLL_INTERVAL_MS = 250;
/** Most files and folders that one scan may visit. */
const ENTRIES_MAX = 20_000;

/** Runs until SIGTERM or SIGINT, and resolves with the exit code. A refused deployment is printed, and the last good one stays. */
export async function runDev(dir: string, flags: ConfigSources['flags']): Promise<number> {
  const folder = resolve(dir);
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new UsageError(`Expected a folder with models, but ${dir} is none. \`millrace init ${dir}\` writes a project`);
  const config = configOf(flags);
  const look = () => lookAt(folder, ENTRIES_MAX, resolve(config.dataDir));
  let stamp = stampOf(look());
  const stop = new AbortController();
  void nextSignal().then(async () => {
    stop.abort();
    await secondSignal();
    process.exit(EXIT.failure);
  });
  const broker = await startBroker(config, { log: await createLogger('warn') });
  const client = createClient({ address: broker.gatewayAddress, env: {} });
  try {
    print(`Web page: http://${broker.restAddress}\nGateway:  ${broker.gatewayAddress}\nData:     ${config.dataDir}`);
    print(`Watching ${folder}. Ctrl-C stops.`);
    const deployer = new Deployer(client, folder, stop.signal);
    while (!stop.signal.aborted) {
      await sleep(POLL_INTERVAL_MS);
      const [before, state] = [stamp, look()];
      stamp = stampOf(state);
      // Deploy only when two scans agree, because an editor may be in the middle of saving.
      if (stamp === before) await deployer.follow(state, stamp);
    }
  } finally {
    await client.close();
    await broker.stop();
  }
  return EXIT.success;
}

/** The environment is left out: its passwords, certificates and cluster are those of another broker. */
function configOf(flags: ConfigSources['flags']): Config {
  try {
    return resolveConfig({ flags, environment: {} });
  } catch (error) {
    throw error instanceof ConfigError ? new UsageError(error.message) : error;
  }
}

/** Deploys each state of a folder once. */
class Deployer {
  readonly #client: Client;
  readonly #folder: string;
  readonly #signal: AbortSignal;
  #stamp: string | undefined;
  /** What was printed last. */
  #report = '';

  constructor(client: Client, folder: string, signal: AbortSignal) {
    this.#client = client;
    this.#folder = folder;
    this.#signal = signal;
  }

  async follow(state: FolderState, stamp: string): Promise<void> {
    if (stamp === this.#stamp) return;
    this.#stamp = stamp;
    try {
      const files = state.models.map((path) => ({ name: relative(this.#folder, path).replaceAll('\\', '/'), content: readFileSync(path) }));
      const resources = [...files, ...(await loadModules(state.modules, this.#signal))];
      const outcome =
        resources.length === 0
          ? 'Nothing to deploy yet: no .bpmn, .dmn or .form file, and no *.process.ts module.'
          : describe(await this.#client.deploy(resources, { signal: this.#signal, onlyChanged: true }));
      const warnings = [...state.problems, ...leftOut(state, resources, state.modules)].map((note) => `Warning: ${note}`);
      const report = [outcome, ...warnings].join('\n');
      // A change to unrelated code deploys no new version, and the same report is not printed twice.
      if (report !== this.#report) print(report);
      this.#report = report;
    } catch (error) {
      this.#report = '';
      if (!this.#signal.aborted) printError(`Not deployed: ${error instanceof Error ? error.message : String(error)}`);
    }
  }
}

function describe({ processes, decisions, forms, warnings }: Deployed): string {
  return [
    ...processes.map(({ processId, version }) => `Deployed process ${processId}, version ${version}`),
    ...decisions.map(({ decisionId, version }) => `Deployed decision ${decisionId}, version ${version}`),
    ...forms.map(({ formId, version }) => `Deployed form ${formId}, version ${version}`),
    ...warnings.map(({ resourceName, elementId, message }) => `Warning: ${resourceName}, ${elementId}: ${message}`),
  ]
    .map((line) => line.replace(/\p{Cc}/gu, ' '))
    .join('\n');
}

function print(text: string): void {
  process.stdout.write(`${printableLines(text)}\n`);
}
