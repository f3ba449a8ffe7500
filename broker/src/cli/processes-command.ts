/** `millrace broker --processes N`: runs a broker as several processes. */
import { type Config, ConfigError, type ConfigSources, resolveConfig } from '../app/config/config.ts';
import { firstPartitionCountOf } from '../app/data-folder.ts';
import { prepareFolders } from '../app/processes/process-folders.ts';
import { argumentsOf, optionsOfProcesses } from '../app/processes/process-options.ts';
import { Supervisor } from '../app/processes/supervisor.ts';
import { isProblem } from '../core/protocol/problem.ts';
import { systemPlatform } from '../shell/platform/platform.ts';
import { EXIT } from './exit.ts';
import { createLogger } from './logger.ts';
import { nextSignal, secondSignal } from './next-signal.ts';

/**
 * Runs all processes until SIGTERM or SIGINT, and resolves with the exit code. Rejects with one line when
 * one of them cannot start.
 */
export async function runProcesses(config: Config, sources: ConfigSources): Promise<number> {
  const { dataDir, logLevel, access, tlsCertificate, tlsKey } = config;
  const partitions = firstPartitionCountOf(systemPlatform.disk, dataDir) ?? config.partitions;
  // Passed on explicitly, because `--access generated` has replaced these options with the paths of generated files.
  const settled = {
    ...(access !== undefined && { access }),
    ...(tlsCertificate !== undefined && tlsKey !== undefined && { tlsCertificate, tlsKey }),
  };
  const options = (await optionsOfProcesses(config, partitions)).map((own) => ({ ...own, ...settled }));
  let configs: readonly Config[];
  try {
    configs = options.map((own) => resolveConfig({ ...sources, flags: { ...sources.flags, ...own } }));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    process.stderr.write(`${error.message}\n`);
    return EXIT.usage;
  }
  const prepared = await prepareFolders(systemPlatform, dataDir, configs);
  if (isProblem(prepared)) throw new Error(prepared.problem);
  const log = await createLogger(logLevel);
  // Each process gets the original command line and then its own options, because the later value of an option wins.
  const given = process.argv.slice(2);
  const supervisor = new Supervisor(
    options.map((own) => [...given, ...argumentsOf(own)]),
    log,
  );
  const [first] = await supervisor.start();
  // Whoever reads that the broker is ready may send a signal at once.
  const stopAsked = nextSignal();
  log.child({}, { level: 'info' }).info({ ...first, processes: config.processes, pid: process.pid }, 'millrace broker ready');
  const signal = await Promise.race([stopAsked, supervisor.failed]);
  // The other processes end with this one.
  void secondSignal().then(() => process.exit(EXIT.failure));
  await supervisor.stop();
  return signal === undefined ? EXIT.failure : EXIT.success;
}
