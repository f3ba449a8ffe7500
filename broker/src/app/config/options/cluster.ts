/** Options for the shape of a cluster, and how its members find and trust each other. */
import { EVERYBODY } from '../../../shell/api/access/permissions.ts';
import { host, integer, list, type OptionTable, text } from '../config-option.ts';

/** Most partitions of a cluster: their numbers have six bits in a key, and 0 is not used. */
export const PARTITIONS_MAX = 63;
/** Most brokers of a cluster. */
export const NODES_MAX = 64;
const CLUSTER_ID_MAX = 15;
const HOST_AND_PORT = /^(\[[0-9a-fA-F:]+\]|[^\s:,]+):\d{1,5}$/;

export const clusterOptions = {
  nodeId: {
    flag: 'node-id',
    argument: 'N',
    defaultValue: 0,
    description: 'number of this broker in its cluster',
    ...integer(0, NODES_MAX - 1),
  },
  clusterSize: {
    flag: 'cluster-size',
    argument: 'N',
    defaultValue: 1,
    description: 'brokers of the cluster',
    ...integer(1, NODES_MAX),
  },
  partitions: {
    flag: 'partitions',
    argument: 'N',
    defaultValue: undefined,
    defaultText: 'the number of processes',
    description: 'number of partitions at the first start; `millrace admin` adds more',
    ...integer(1, PARTITIONS_MAX),
  },
  replicationFactor: {
    flag: 'replication-factor',
    argument: 'N',
    defaultValue: undefined,
    defaultText: '3, at most the cluster size',
    description: 'copies of each partition, each on another broker',
    ...integer(1, NODES_MAX),
  },
  clusterId: {
    flag: 'cluster-id',
    argument: 'N',
    defaultValue: 0,
    description: 'number of the cluster; part of every key',
    ...integer(0, CLUSTER_ID_MAX),
  },
  clusterName: {
    flag: 'cluster-name',
    argument: 'NAME',
    defaultValue: 'millrace',
    description: 'brokers with other names are refused',
    ...text,
  },
  contactPoints: {
    flag: 'contact-points',
    argument: 'LIST',
    defaultValue: [],
    description: 'internal addresses of brokers of the cluster',
    ...list(HOST_AND_PORT, 'host:port, separated by commas'),
  },
  advertiseHost: {
    flag: 'advertise-host',
    argument: 'HOST',
    defaultValue: undefined,
    defaultText: 'the host',
    description: 'host that clients are told to connect to',
    ...host,
  },
  clusterSecretFile: {
    flag: 'cluster-secret-file',
    argument: 'FILE',
    defaultValue: undefined,
    defaultText: 'everybody on this machine',
    description: `other brokers must know the secret in this file; ${EVERYBODY}: they need none`,
    ...text,
  },
  internalTlsCertificate: {
    flag: 'internal-tls-certificate',
    argument: 'FILE',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'encrypts what brokers send each other: the certificate of this one (PEM)',
    ...text,
  },
  internalTlsKey: {
    flag: 'internal-tls-key',
    argument: 'FILE',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'its private key (PEM)',
    ...text,
  },
  internalTlsCa: {
    flag: 'internal-tls-ca',
    argument: 'FILE',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'other brokers need a certificate from one of these CAs (PEM)',
    ...text,
  },
} satisfies Partial<OptionTable>;
