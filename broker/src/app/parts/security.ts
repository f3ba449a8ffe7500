/** The parts that decide who may connect. */
import { EVERYBODY, GENERATED } from '../../shell/api/access/permissions.ts';
import { SecurityFiles } from '../../shell/api/access/security-files.ts';
import type { TlsFiles } from '../../shell/api/wire/listener.ts';
import type { OpenChannel } from '../../shell/gateway/fleet/channel.ts';
import { grpcChannels } from '../../shell/gateway/fleet/grpc-channel.ts';
import { readSecurity } from '../../shell/gateway/fleet/grpc-dial.ts';
import { type Platform, systemPlatform } from '../../shell/platform/platform.ts';
import type { Assembly } from '../assembly.ts';
import type { Config } from '../config/config.ts';
import { SettingError } from '../start-error.ts';

export const LOOPBACK: ReadonlySet<string> = new Set(['127.0.0.1', '::1', 'localhost']);

/** Reads the file of `--access`. */
export async function access(assembly: Assembly): Promise<void> {
  const { config, platform, log } = assembly.environment;
  if (config.access === undefined || config.access === EVERYBODY) return;
  // For a single broker, `millrace broker` has already replaced `generated` with the path of a file, so this is a cluster member.
  if (config.access === GENERATED)
    throw new SettingError(
      `--access ${GENERATED} is only for a single broker, because all members need the same users: run 'millrace create-access FOLDER' once, and give each FOLDER/access.yaml as --access or MILLRACE_ACCESS`,
    );
  // Loaded only when it is needed, because its libraries slow down the start.
  const { FileAccess } = await import('../../shell/api/access/file-access.ts');
  try {
    const rules = new FileAccess(config.access, platform.timers, log, config.tlsProxy === 'on');
    assembly.provide('access', rules);
    assembly.onStop(() => rules.close());
  } catch (error) {
    throw new SettingError(error instanceof Error ? error.message : String(error));
  }
}

/** Refuses to open a port to other machines unless the operator has said who may use it. */
export function exposureChecks(assembly: Assembly): void {
  const { host, clusterSize } = assembly.environment.config;
  if (!LOOPBACK.has(host)) checkClients(assembly);
  if (clusterSize > 1) checkMembers(assembly);
}

/** Watches certificates and reloaded files, for health and metrics. */
export function securityFiles(assembly: Assembly): void {
  const { config, platform, log } = assembly.environment;
  const security = new SecurityFiles({
    platform: { clock: systemPlatform.clock, timers: platform.timers },
    log,
    tls: tlsOf(config),
    member: assembly.find('credentials'),
    access: assembly.find('access'),
  });
  assembly.provide('security', security);
  assembly.reportHealth(() => security.components());
  assembly.onStop(() => security.close());
}

/** The files that encrypt the ports for clients. */
export function tlsOf({ tlsCertificate: certificate, tlsKey: key, tlsClientCa: clientAuthority }: Config): TlsFiles | undefined {
  return certificate === undefined || key === undefined ? undefined : { certificate, key, clientAuthority };
}

/** Returns how this process connects to other clusters. Throws a {@link SettingError} if a file for that cannot be used. */
export function channelsOf(config: Config, { timers }: Platform): OpenChannel {
  const { fleetTlsCa: authority, fleetTlsCertificate: certificate, fleetTlsKey: key, fleetCredentialsFile: credentials } = config;
  const security = {
    isEncrypted: config.fleetTls === 'on' || (authority ?? certificate) !== undefined,
    authority,
    certificate,
    key,
    credentials,
  };
  try {
    readSecurity(security);
  } catch (error) {
    throw new SettingError(`a file of the --fleet- options cannot be used: ${error instanceof Error ? error.message : String(error)}`);
  }
  return grpcChannels(timers, security);
}

function checkClients({ environment: { config, log } }: Assembly): void {
  const { host } = config;
  if (config.access === undefined)
    throw new SettingError(
      `--host ${host} lets other machines connect: set --access to an access file, which 'millrace create-access FOLDER' writes, or turn authentication off with --access ${EVERYBODY}`,
    );
  if (config.access === EVERYBODY) log.warn({ host }, 'other machines can connect, and authentication is off');
  if (config.tlsCertificate !== undefined || config.tlsProxy === 'on') return;
  if (config.access !== EVERYBODY)
    throw new SettingError(
      `--host ${host} lets passwords and tokens cross the network without TLS: set --tls-certificate and --tls-key, or --tls-proxy on if a proxy in front ends TLS`,
    );
  log.warn({ host }, 'connections of clients are not encrypted: set --tls-certificate and --tls-key');
}

/** Whoever reaches the internal port from another machine must prove to belong to the cluster. */
function checkMembers({ environment: { config, log } }: Assembly): void {
  const { host, internalHost, clusterSecretFile, internalTlsCa } = config;
  const address = internalHost ?? host;
  if (LOOPBACK.has(address) || internalTlsCa !== undefined) return;
  if (clusterSecretFile === undefined)
    throw new SettingError(
      `${internalHost === undefined ? '--host' : '--internal-host'} ${address} lets other machines join the cluster: give all brokers the same --cluster-secret-file, or say with --cluster-secret-file ${EVERYBODY} that the others need no secret`,
    );
  if (clusterSecretFile === EVERYBODY) log.warn({ host: address }, 'every machine that reaches the internal port can join the cluster');
}
