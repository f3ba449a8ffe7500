/**
 * The configuration of a broker, and how it is read from flags, environment variables and a file. The options are in
 * `options/`, one file for each subject.
 */

import { isProblem, type Problem } from '../../core/protocol/problem.ts';
import type { Retention } from '../../shell/downstream/read-model/retention.ts';
import { systemTimeZone } from '../../shell/platform/clock.ts';
import { type Environment, expandExporter, expandPath, expandText } from '../../shell/platform/expansion.ts';
import { readYamlFile } from '../../shell/platform/text-file.ts';
import { type ConfigOption, type OptionTable, withoutPasswords } from './config-option.ts';
import { problemOf } from './config-problem.ts';
import { archiveOptions } from './options/archive.ts';
import { clientOptions } from './options/client.ts';
import { clusterOptions } from './options/cluster.ts';
import { engineOptions } from './options/engine.ts';
import { exportOptions } from './options/export.ts';
import { fleetOptions } from './options/fleet.ts';
import { type LOG_LEVELS, logOptions } from './options/log.ts';
import { networkOptions, PORT_MAX, REST_PORT } from './options/network.ts';
import { pageOptions } from './options/page.ts';
import { processOptions } from './options/process.ts';
import { zoneOptions } from './options/zone.ts';

/** The configuration of a broker, with a value for every option. */
export interface Config {
  readonly dataDir: string;
  readonly processes: number;
  readonly host: string;
  readonly port: number;
  /** Undefined: listens on {@link host}, and others connect to {@link advertiseHost}. */
  readonly internalHost: string | undefined;
  readonly internalPort: number;
  readonly managementPort: number;
  /** Undefined: `REST_PORT`, or a free port if that one is in use. */
  readonly restPort: number | undefined;
  readonly portOffset: number;
  readonly nodeId: number;
  readonly clusterSize: number;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly clusterId: number;
  readonly clusterName: string;
  readonly contactPoints: readonly string[];
  readonly advertiseHost: string;
  /** `on`: a reverse proxy in front terminates TLS, so credentials may arrive unencrypted. */
  readonly tlsProxy?: 'on' | 'off';
  /** The file with the secret that other brokers must know, or `everybody` for no secret. Undefined: only this machine may join. */
  readonly clusterSecretFile: string | undefined;
  readonly internalTlsCertificate: string | undefined;
  readonly internalTlsKey: string | undefined;
  readonly internalTlsCa: string | undefined;
  /** Undefined or empty: this broker names no zone. */
  readonly zone?: string | undefined;
  readonly preferredZone?: string | undefined;
  readonly witness?: 'on' | 'off' | undefined;
  readonly electionTimeoutMs?: number | undefined;
  readonly exporter: readonly string[];
  /** `sqlite`, `off`, or the address of a PostgreSQL database. */
  readonly readModel: string;
  readonly keep: Retention;
  /** Finished history is deleted early while less of the disk is free, from 1 to 90. Undefined: never. */
  readonly keepFreePercent?: number | undefined;
  /** A folder, or `s3://bucket/prefix`. Undefined: nothing is backed up. */
  readonly archive?: string | undefined;
  /** This and the next two durations are in milliseconds. */
  readonly archiveBaseInterval?: number | undefined;
  readonly archiveKeepLog?: number | undefined;
  readonly archiveKeepBases?: number | undefined;
  /** In bytes. */
  readonly archiveBacklog?: number | undefined;
  readonly transport: 'millrace' | 'grpc-js';
  readonly tlsCertificate: string | undefined;
  readonly tlsKey: string | undefined;
  readonly tlsClientCa: string | undefined;
  readonly managementTls: 'on' | 'off';
  /** The access file, `generated` for random passwords, or `everybody` for no authentication. Undefined: only this machine connects. */
  readonly access: string | undefined;
  readonly multiTenancy: 'on' | 'off';
  /** Of a proxy: gateway addresses of its clusters. */
  readonly clusters?: readonly string[] | undefined;
  readonly site?: string | undefined;
  readonly silenceTimeoutMs?: number | undefined;
  /** Undefined: on if `fleetTlsCa` or `fleetTlsCertificate` is set. */
  readonly fleetTls?: 'on' | 'off' | undefined;
  readonly fleetTlsCa?: string | undefined;
  readonly fleetTlsCertificate?: string | undefined;
  readonly fleetTlsKey?: string | undefined;
  readonly fleetCredentialsFile?: string | undefined;
  readonly clock: 'system' | 'controlled';
  readonly timeZone: string;
  readonly resetLogTime: 'on' | 'off';
  /** Limits of one process instance. Undefined: by the size of the heap. */
  readonly instanceVariablesMib: number | undefined;
  readonly instanceElementsMax: number | undefined;
  /** Further host names by which browsers may call the REST API and the management port. */
  readonly allowedHosts?: readonly string[] | undefined;
  /** URL of a trace, with `{traceId}` in it. Undefined: the page links to none. */
  readonly traceUrl?: string | undefined;
  readonly logLevel: LogLevel;
}

/** Lowest level of the messages that are logged. */
export type LogLevel = (typeof LOG_LEVELS)[number];

/** Default number of replicas of a partition, if the cluster has that many brokers. With three, one may fail. */
const REPLICATION_FACTOR_DEFAULT = 3;
const ENVIRONMENT_PREFIX = 'MILLRACE_';
/** Environment variables with the same prefix that belong to clients and tools. Only older SDKs read MILLRACE_EDITION. */
const CLIENT_VARIABLES =
  /^MILLRACE_((REST_)?ADDRESS|TENANT_ID|EDITION|DEADLINE|AUTH|TOKEN|KEEPALIVE|CONFIG|BROKER|CACHE|PUBLIC_SECRETS|(BASIC|OAUTH|CLIENT|WORKER|CONFORMANCE|BENCH|TEST)_.+|TLS(_.+)?)$/;

/** The configuration is not valid. The program ends with exit code 2. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}

/**
 * Kubernetes gives each container variables about the services of its namespace, and one of them may be called
 * `millrace`: MILLRACE_PORT=tcp://10.0.0.1:26500, MILLRACE_SERVICE_HOST=10.0.0.1 and others.
 */
const SERVICE_VARIABLES = /_SERVICE_(HOST|PORT)(_[A-Z0-9_]+)?$|_PORT_\d+_(TCP|UDP|SCTP)(_[A-Z]+)?$/;
const SERVICE_ADDRESS = /^(tcp|udp|sctp):\/\//;

/** All options, in the order of the help. */
export const configOptions: OptionTable = {
  ...processOptions,
  ...networkOptions,
  ...clusterOptions,
  ...zoneOptions,
  ...exportOptions,
  ...archiveOptions,
  ...clientOptions,
  ...fleetOptions,
  ...engineOptions,
  ...pageOptions,
  ...logOptions,
};

/** The places that options are read from. */
export interface ConfigSources {
  /** Options of the command line, by key of {@link Config}. Repeatable ones are lists. */
  readonly flags: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Path of a YAML file. */
  readonly file?: string | undefined;
}

/** The text of one option. */
interface RawValue {
  /** Name of the option as the user wrote it, for error messages. */
  readonly key: string;
  readonly values: readonly string[];
}

/**
 * Returns the configuration. A flag has priority over an environment variable, which has priority
 * over the file. Throws {@link ConfigError} when a value is not valid.
 */
export function resolveConfig(sources: ConfigSources): Config {
  const fromFile = readFile(sources.file === undefined ? undefined : expanded('--config', expandPath(sources.file, sources.environment)));
  const fromEnvironment = readEnvironment(sources.environment);
  const resolved: Record<string, unknown> = {};
  for (const [key, option] of Object.entries(configOptions)) {
    const flag = sources.flags[key];
    const given: RawValue | undefined =
      flag === undefined ? undefined : { key: `--${option.flag}`, values: typeof flag === 'string' ? [flag] : flag };
    const found = given ?? fromEnvironment.get(option.flag) ?? fromFile.get(option.flag);
    resolved[key] = found === undefined ? option.defaultValue : valueOf(option, found, sources.environment);
  }
  resolved['advertiseHost'] ??= resolved['host'];
  resolved['partitions'] ??= resolved['processes'];
  resolved['replicationFactor'] ??= Math.min(REPLICATION_FACTOR_DEFAULT, Number(resolved['clusterSize']));
  resolved['timeZone'] ??= systemTimeZone();
  return checked(resolved as unknown as Config);
}

/** Returns the environment variable of a flag. */
export function environmentName(flag: string): string {
  return ENVIRONMENT_PREFIX + flag.toUpperCase().replaceAll('-', '_');
}

/** Returns a port with the port offset added. Port 0 stays 0. */
export function portOf(config: Config, name: 'port' | 'internalPort' | 'managementPort' | 'restPort'): number {
  const port = config[name] ?? REST_PORT;
  return port === 0 ? 0 : port + config.portOffset * 10;
}

function valueOf(option: ConfigOption, { key, values }: RawValue, environment: Environment): unknown {
  const isPath = ['FILE', 'DIR'].includes(option.argument) || option.flag === 'archive';
  const expand = isPath ? expandPath : option.flag === 'exporter' ? expandExporter : expandText;
  const read = values.map((value) => {
    const known = option.parse(expanded(key, expand(value.trim(), environment)));
    if (known === undefined)
      throw new ConfigError(`${key} is ${value === '' ? 'empty' : `'${withoutPasswords(value)}'`}: use ${option.expected}`);
    return known;
  });
  return option.repeatable === true ? read.flat() : read.at(-1);
}

function expanded(key: string, text: string | Problem): string {
  if (isProblem(text)) throw new ConfigError(`${key} ${text.problem}`);
  return text;
}

function readEnvironment(environment: ConfigSources['environment']): ReadonlyMap<string, RawValue> {
  const flags = new Map(Object.values(configOptions).map(({ flag }) => [environmentName(flag), flag]));
  const found = new Map<string, RawValue>();
  for (const [key, value] of Object.entries(environment)) {
    if (value === undefined || !key.startsWith(ENVIRONMENT_PREFIX)) continue;
    if (SERVICE_VARIABLES.test(key) || SERVICE_ADDRESS.test(value)) continue;
    const flag = flags.get(key);
    if (flag === undefined && CLIENT_VARIABLES.test(key)) continue;
    if (flag === undefined) throw new ConfigError(`unknown environment variable ${key}: no option has this name`);
    found.set(flag, { key: `environment variable ${key}`, values: [value] });
  }
  return found;
}

function readFile(path: string | undefined): ReadonlyMap<string, RawValue> {
  const found = new Map<string, RawValue>();
  if (path === undefined) return found;
  let parsed: unknown;
  try {
    parsed = readYamlFile(path);
  } catch (error) {
    throw new ConfigError(`--config ${path} ${error instanceof Error ? error.message : String(error)}`);
  }
  if (parsed === null) return found;
  if (typeof parsed !== 'object' || Array.isArray(parsed)) throw new ConfigError(`--config ${path} must hold keys and values`);
  for (const [key, value] of Object.entries(parsed)) {
    const name = `'${key}' in ${path}`;
    const option = configOptionOf(key);
    if (option === undefined) throw new ConfigError(`unknown option ${name}`);
    const values = [value].flat().map((one: unknown) => one ?? '');
    if (!values.every((one) => typeof one === 'string'))
      throw new ConfigError(`${name} holds keys: write its value as one text, in quotes`);
    // A list such as `keep: [30d, 10GB]` is one value with two limits.
    const texts = key === 'keep' ? [values.join(',')] : values;
    if (option.repeatable !== true && texts.length !== 1)
      throw new ConfigError(`${name} is a list of ${texts.length} values, but takes one: use ${option.expected}`);
    found.set(key, { key: name, values: texts });
  }
  return found;
}

function configOptionOf(flag: string): ConfigOption | undefined {
  return Object.values(configOptions).find((option) => option.flag === flag);
}

/** Checks options that depend on each other. */
function checked(config: Config): Config {
  const problem = problemOf(config);
  if (problem !== undefined) throw new ConfigError(problem);
  for (const port of ['port', 'internalPort', 'managementPort', 'restPort'] as const)
    if (portOf(config, port) > PORT_MAX)
      throw new ConfigError(`--port-offset ${config.portOffset} is too large: a port would be above ${PORT_MAX}`);
  return config;
}
