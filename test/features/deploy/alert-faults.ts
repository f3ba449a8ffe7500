/** The faults that are recorded for the alert rules, each with the alerts that must fire. No other one may. */
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createCertificate } from '../../../broker/src/shell/platform/certificates.suite.ts';
import type { ClusterOptions, TestCluster } from '../../faults/cluster.ts';

const DAY_MS = 86_400_000;
const exporter = fileURLToPath(new URL('../../faults/noting-exporter.mjs', import.meta.url));

/** The cluster at the start of a fault. */
export interface Scene {
  readonly cluster: TestCluster;
  readonly leader: number;
  readonly follower: number;
  /** Has the certificates. */
  readonly folder: string;
}

export interface AlertFault {
  readonly name: string;
  readonly faulty: NonNullable<ClusterOptions['faulty']>;
  /** Without the prefix `Millrace`. */
  readonly alerts: readonly string[];
  cause(scene: Scene): unknown;
  remedy(scene: Scene): unknown;
}

/** Flags of the brokers. Faulty links read the names of members, so they get no TLS. */
export function flagsFor(faulty: AlertFault['faulty'], folder: string): NonNullable<ClusterOptions['flags']> {
  if (faulty === 'links') return {};
  const { certificate, key, authority } = createCertificate(folder, 'broker');
  return { exporter: `orders:${exporter}`, 'internal-tls-certificate': certificate, 'internal-tls-key': key, 'internal-tls-ca': authority };
}

/** Replaces the certificate of the brokers by one of 30 days that ends in so many days. */
function renew(folder: string, leftDays: number): void {
  const date = (days: number): string => `${new Date(Date.now() + days * DAY_MS).toISOString().replace(/\D/g, '').slice(0, 14)}Z`;
  const settings = ['[ca]', 'default_ca=own', '[own]', 'database=index', 'new_certs_dir=.', 'rand_serial=yes', 'default_md=sha256'];
  writeFileSync(join(folder, 'ca.cnf'), [...settings, 'policy=names', '[names]', 'commonName=supplied', ''].join('\n'));
  writeFileSync(join(folder, 'index'), '');
  const files =
    '-config ca.cnf -cert broker-ca.pem -keyfile broker-ca.key -in broker-request.pem -extfile broker-names -out broker-cert.pem';
  const dates = ['-startdate', date(leftDays - 30), '-enddate', date(leftDays)];
  execFileSync('openssl', ['ca', '-batch', '-notext', ...files.split(' '), ...dates], { cwd: folder, stdio: 'pipe' });
}

const exporterSwitches = ({ cluster }: Scene): readonly string[] =>
  cluster.nodes.map((node) => join(cluster.dataDir(node), 'exporters', 'orders', 'down'));

export const alertFaults: readonly AlertFault[] = [
  {
    name: 'a firewall separates all brokers',
    faulty: 'links',
    alerts: ['NoLeader', 'ReplicasMissing'],
    cause({ cluster: { nodes, links } }) {
      for (const from of nodes) for (const to of nodes) links.cut(String(from), String(to));
    },
    remedy: ({ cluster }) => cluster.links.heal(),
  },
  {
    name: 'a follower runs and gets nothing from its leader',
    faulty: 'links',
    alerts: ['ReplicaNotFollowing', 'ReplicasMissing'],
    cause: ({ cluster, leader, follower }) => cluster.links.cut(String(leader), String(follower)),
    remedy: ({ cluster }) => cluster.links.heal(),
  },
  {
    name: 'the leader is killed',
    faulty: 'links',
    alerts: ['BrokerDown', 'ReplicaNotFollowing', 'ReplicasMissing'],
    cause: ({ cluster, leader }) => cluster.kill(leader),
    remedy: ({ cluster, leader }) => cluster.startBroker(leader),
  },
  {
    name: 'the clock of a follower is an hour ahead',
    faulty: 'machines',
    alerts: ['ClockOffset'],
    cause: ({ cluster, follower }) => cluster.setMachineFaults(follower, { clockOffsetMs: 3_600_000 }),
    remedy: ({ cluster, follower }) => cluster.setMachineFaults(follower, {}),
  },
  {
    name: 'the target of an exporter is down',
    faulty: 'machines',
    alerts: ['ExporterFails'],
    cause: (scene) => exporterSwitches(scene).map((path) => writeFileSync(path, '')),
    remedy: (scene) => exporterSwitches(scene).map((path) => rmSync(path)),
  },
  {
    name: 'the certificate between brokers ends in two days',
    faulty: 'machines',
    alerts: ['CertificateExpires'],
    cause: ({ folder }) => renew(folder, 2),
    remedy: ({ folder }) => renew(folder, 29),
  },
  {
    name: 'the certificate between brokers has ended',
    faulty: 'machines',
    alerts: ['CertificateExpired'],
    cause: ({ folder }) => renew(folder, -1),
    remedy: ({ folder }) => renew(folder, 29),
  },
  {
    name: 'the renewed certificate is an empty file',
    faulty: 'machines',
    alerts: ['FileReloadFails'],
    cause: ({ folder }) => writeFileSync(join(folder, 'broker-cert.pem'), ''),
    remedy: ({ folder }) => renew(folder, 29),
  },
];
