/** Finds options that do not fit together. */

import { isProblem } from '../../core/protocol/problem.ts';
import { EVERYBODY, GENERATED } from '../../shell/api/access/permissions.ts';
import { isUrl, parseS3Address } from '../../shell/downstream/archive/stores/s3-address.ts';
import { READ_MODEL, readExporterSpec } from '../../shell/downstream/exporters/exporter-spec.ts';
import type { Config } from './config.ts';
import { withoutPasswords } from './config-option.ts';

/** Addresses on which a server listens, and to which nobody can connect. */
const ANY_HOST = new Set(['0.0.0.0', '::']);

/** Returns the first problem, with its remedy, or undefined if all options fit together. */
export function problemOf(config: Config): string | undefined {
  for (const problems of [
    exporterProblems,
    archiveProblems,
    portProblems,
    encryptionProblems,
    fleetProblems,
    processProblems,
    clusterProblems,
    lineFileProblems,
  ])
    for (const problem of problems(config)) return problem;
  return undefined;
}

function* exporterProblems({ exporter, readModel, keepFreePercent }: Config): Iterable<string> {
  if (keepFreePercent !== undefined && readModel !== 'sqlite')
    yield '--keep-free-percent frees nothing, because the history is not on this disk: leave it out, or use --read-model sqlite';
  const names = new Set<string>([READ_MODEL]);
  for (const text of exporter) {
    const spec = readExporterSpec(text);
    if (isProblem(spec)) yield `--exporter ${withoutPasswords(text)}: ${spec.problem}`;
    else if (names.has(spec.name)) yield `--exporter ${withoutPasswords(text)}: the name '${spec.name}' is taken, use another`;
    else names.add(spec.name);
  }
}

function* archiveProblems({ archive }: Config): Iterable<string> {
  const address = archive !== undefined && isUrl(archive) ? parseS3Address(archive) : undefined;
  if (isProblem(address)) yield `--archive: ${address.problem}`;
}

/** Finds two options with the same port. Otherwise the start would fail with the misleading message that the port is in use. */
function* portProblems({ port, managementPort, restPort, internalPort, clusterSize }: Config): Iterable<string> {
  const flags = new Map<number, string>();
  const ports = { port, 'management-port': managementPort, 'rest-port': restPort, 'internal-port': clusterSize > 1 ? internalPort : 0 };
  for (const [flag, number] of Object.entries(ports)) {
    if (number === undefined || number === 0) continue;
    const other = flags.get(number);
    if (other !== undefined) yield `--${other} and --${flag} are both ${number}: choose another port for one of them`;
    flags.set(number, flag);
  }
}

function* encryptionProblems({ tlsCertificate, tlsKey, tlsClientCa, managementTls, access, transport }: Config): Iterable<string> {
  if ((tlsCertificate === undefined) !== (tlsKey === undefined))
    yield 'only one of --tls-certificate and --tls-key is set: encryption needs both';
  if (tlsClientCa !== undefined && tlsCertificate === undefined)
    yield '--tls-client-ca is set without --tls-certificate: only an encrypted gateway can ask clients for certificates';
  if (managementTls === 'on' && tlsCertificate === undefined && access !== GENERATED)
    yield '--management-tls on needs a certificate: set --tls-certificate and --tls-key';
  if (access !== undefined && access !== EVERYBODY && transport === 'grpc-js')
    yield '--access needs --transport millrace: grpc-js does not support authentication';
}

function* fleetProblems({ fleetTls, fleetTlsCa, fleetTlsCertificate, fleetTlsKey }: Config): Iterable<string> {
  if ((fleetTlsCertificate === undefined) !== (fleetTlsKey === undefined))
    yield 'only one of --fleet-tls-certificate and --fleet-tls-key is set: a client certificate needs both';
  if (fleetTls === 'off' && (fleetTlsCa ?? fleetTlsCertificate) !== undefined)
    yield '--fleet-tls off does not use --fleet-tls-ca and --fleet-tls-certificate: leave out one or the other';
}

function* clusterProblems(config: Config): Iterable<string> {
  const { clusterSize, nodeId, replicationFactor, contactPoints, internalTlsCertificate, internalTlsKey, internalTlsCa } = config;
  if (nodeId >= clusterSize) yield `--node-id ${nodeId} is too large: it must be below --cluster-size ${clusterSize}`;
  if (replicationFactor > clusterSize) yield `--replication-factor ${replicationFactor} is too large: --cluster-size is ${clusterSize}`;
  if (clusterSize === 1) return;
  const flag = config.internalHost === undefined ? '--advertise-host' : '--internal-host';
  const host = config.internalHost ?? config.advertiseHost;
  if (contactPoints.length === 0)
    yield `--cluster-size ${clusterSize} needs --contact-points: the internal addresses of some of its brokers`;
  if (ANY_HOST.has(host)) yield `${flag} ${host} cannot be reached: use the name or address of this machine`;
  const files = [internalTlsCertificate, internalTlsKey, internalTlsCa];
  if (files.includes(undefined) && files.some((path) => path !== undefined))
    yield 'TLS between brokers needs --internal-tls-certificate, --internal-tls-key and --internal-tls-ca';
}

/** With `--processes`, the processes form a cluster of their own on this machine, which rules out some other options. */
function* processProblems({ processes, clusterSize, clock, internalTlsCertificate }: Config): Iterable<string> {
  if (processes === 1) return;
  if (clusterSize > 1)
    yield `--processes ${processes} is for a machine that works alone: in a cluster of several, start several brokers on each, with --port-offset`;
  if (clock === 'controlled') yield '--clock controlled works in one process only: leave out --processes';
  if (internalTlsCertificate !== undefined)
    yield '--internal-tls-certificate is for brokers on other machines: leave it out, or leave out --processes';
}

/**
 * In a cluster, the exporter `json-lines` needs one folder that all brokers share. A new leader of a partition reads from its files where
 * to continue, and would otherwise write records twice. This also holds with one replica, because `millrace admin` can move it.
 */
function* lineFileProblems({ exporter, clusterSize, processes }: Config): Iterable<string> {
  if (clusterSize === 1 && processes === 1) return;
  for (const text of exporter) {
    const spec = readExporterSpec(text);
    if (isProblem(spec) || spec.module !== 'json-lines' || spec.options['folder'] !== undefined) continue;
    const cause = `each ${processes > 1 ? 'process' : 'broker'} would have files of its own, and a new leader would write records twice`;
    const remedy =
      processes > 1
        ? 'Add the option folder=PATH, which all of them then share'
        : 'Add the option folder=PATH with one folder that all brokers share, or export to postgres, kafka or opensearch';
    yield `--exporter ${text}: ${cause}. ${remedy}`;
  }
}
