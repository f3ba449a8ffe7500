/** `millrace broker`, `millrace gateway` and `millrace proxy`: run a broker, a gateway alone, or a proxy for several clusters. */
import cluster from 'node:cluster';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { Logger as Pino } from 'pino';
import type { FleetProxy } from '../app/broker.ts';
import { type Config, ConfigError, type ConfigSources, resolveConfig } from '../app/config/config.ts';
import { makeDataFolder } from '../app/data-folder.ts';
import { leftOutProblem } from '../app/processes/process-folders.ts';
import { type Starter, supervisor } from '../app/processes/process-link.ts';
import { GENERATED } from '../shell/api/access/permissions.ts';
import type { Logger } from '../shell/platform/logger.ts';
import { memoryLimits, processBytes } from '../shell/platform/memory-limits.ts';
import { reclaimMemory } from '../shell/platform/memory-reclaimer.ts';
import { systemPlatform } from '../shell/platform/platform.ts';
import { applyServerSettings, SMALL_PROCESS_BYTES } from '../shell/platform/v8-settings.ts';
import { EXIT } from './exit.ts';
import { nextSignal, secondSignal } from './next-signal.ts';

type ServerKind = 'broker' | 'gateway' | 'proxy';

/** Longest life of the process after its broker has stopped, in milliseconds. */
const EXIT_MS_MAX = 2_000;

/**
 * Runs a broker or a gateway until SIGTERM or SIGINT, and resolves with the exit code. A second signal ends the
 * process at once.
 */
export async function runServer(kind: ServerKind, flags: ConfigSources['flags'], file: string | undefined): Promise<number> {
  const sources = { flags, environment: process.env, file };
  let config: Config;
  try {
    config = resolveConfig(sources);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    process.stderr.write(`${error.message}\n`);
    return EXIT.usage;
  }
  const unusable = kind === 'broker' ? makeDataFolder(systemPlatform.disk, config.dataDir) : undefined;
  if (unusable !== undefined) {
    process.stderr.write(`${unusable.problem}\n`);
    return EXIT.usage;
  }
  if (kind === 'broker') config = await withGeneratedAccess(config);
  if (config.processes > 1 && kind !== 'proxy') return (await import('./processes-command.ts')).runProcesses(config, sources);
  const isAlone = kind === 'broker' && !cluster.isWorker;
  const leftOut = isAlone ? leftOutProblem(systemPlatform.disk, config.dataDir, 1) : undefined;
  if (leftOut !== undefined) {
    process.stderr.write(`${leftOut.problem}\n`);
    return EXIT.failure;
  }
  const [{ SettingError, StartError, startBroker, startGateway, startProxy }, { createLogger }] = await Promise.all([
    import('../app/broker.ts'),
    import('./logger.ts'),
  ]);
  const logger = await createLogger(config.logLevel);
  const log = cluster.isWorker ? logger.child({ process: config.nodeId }) : logger;
  const starter = cluster.isWorker ? supervisor : terminal(kind, log);
  const finishTuning = tuneProcess(kind, config, log);
  let broker: FleetProxy;
  try {
    broker = await { broker: startBroker, gateway: startGateway, proxy: startProxy }[kind](config, {
      log,
      onSuperseded: () => process.exit(EXIT.failure),
    });
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    starter.failed(error.message);
    starter.ended();
    return error instanceof SettingError ? EXIT.usage : EXIT.failure;
  }
  // Whoever reads that the server is ready may send a signal at once.
  const stopAsked = starter.stopAsked();
  starter.ready({
    gateway: broker.gatewayAddress,
    rest: broker.restAddress,
    management: broker.managementAddress,
    ...(kind === 'broker' ? { data: config.dataDir } : {}),
  });
  finishTuning?.();
  const signal = await stopAsked;
  log.info({ signal }, 'stopping');
  await broker.stop();
  log.info({}, 'stopped');
  starter.ended();
  exitSoon(log);
  return EXIT.success;
}

/**
 * Implements `--access generated`, the default of the container image: creates passwords and a certificate at the first start. A container
 * cannot see where its ports are published, so it uses TLS unless a reverse proxy does.
 */
async function withGeneratedAccess(config: Config): Promise<Config> {
  if (config.access !== GENERATED || config.clusterSize > 1 || config.contactPoints.length > 0) return config;
  const { ensureAccessFolder } = await import('../shell/api/access/first-access.ts');
  const folder = join(config.dataDir, 'access');
  const access = await ensureAccessFolder(folder);
  process.stderr.write(`The passwords of the users admin, worker and metrics are in ${folder}.\n`);
  if (config.tlsCertificate !== undefined || config.tlsProxy === 'on') return { ...config, access };
  const { ensureCertificate } = await import('../shell/api/access/first-certificate.ts');
  const hosts = [hostname(), config.advertiseHost, ...(config.allowedHosts ?? [])];
  const { certificate, key, authority } = await ensureCertificate(folder, hosts);
  process.stderr.write(`Clients connect with TLS, and must trust ${authority}: give them a copy as MILLRACE_TLS_CA.\n`);
  return { ...config, access, tlsCertificate: certificate, tlsKey: key };
}

/** Tunes V8 for the role and the memory of the process. Returns a function if the tuning must wait until after the start. */
function tuneProcess(kind: ServerKind, { clusterSize }: Config, log: Logger): (() => void) | undefined {
  const limitBytes = processBytes(memoryLimits(), cluster.isWorker ? clusterSize : 1);
  if (kind !== 'broker') return () => applyServerSettings();
  reclaimMemory(limitBytes, systemPlatform.timers, log);
  const apply = (): void => applyServerSettings(clusterSize > 1 ? 'cluster-broker' : 'single-broker', limitBytes);
  // V8's flags slow the start, so a single broker with enough memory sets them afterwards. In a small process that is too late, as the
  // young generation grows for good. A broker in a cluster waits for elections anyway.
  if (clusterSize === 1 && limitBytes >= SMALL_PROCESS_BYTES) return apply;
  apply();
  return undefined;
}

/** Reports the start, and waits for a stop signal, in a process that was not forked by the supervisor of `--processes`. */
export function terminal(kind: ServerKind, log: Pino): Starter {
  return {
    failed: (problem) => void process.stderr.write(`${problem}\n`),
    // Logged at every log level, because scripts and people wait for this line.
    ready: (facts) => log.child({}, { level: 'info' }).info({ ...facts, pid: process.pid }, `millrace ${kind} ready`),
    async stopAsked() {
      const signal = await nextSignal();
      void secondSignal().then(() => process.exit(EXIT.failure));
      return signal;
    },
    ended: () => undefined,
  };
}

/**
 * Forces the exit if something keeps the process alive after the stop, when all data is on disk. The timer itself does not keep it alive.
 */
export function exitSoon(log: Logger): void {
  systemPlatform.timers.schedule(EXIT_MS_MAX, () => {
    log.warn({ open: process.getActiveResourcesInfo() }, 'something is still open after the stop; the process ends all the same');
    process.exit(EXIT.success);
  });
}
