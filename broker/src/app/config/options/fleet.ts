/** Options for a proxy, and for the connections of proxies and brokers to other clusters. */
import { integer, list, type OptionTable, oneOf, text } from '../config-option.ts';

/** Default of `--silence-timeout`, ms. */
export const SILENCE_MS = 1000;

const ADDRESS = String.raw`(\[[\da-fA-F:.]+\]|[\w.-]+):\d{1,5}`;
const file = { argument: 'FILE', defaultValue: undefined, defaultText: 'none', ...text };

export const fleetOptions = {
  clusters: {
    flag: 'clusters',
    argument: 'LIST',
    defaultValue: [],
    description: 'proxy: a gateway of each cluster; SITE= names its site, and + adds more gateways of it',
    ...list(new RegExp(`^([\\w.-]+=)?${ADDRESS}(\\+${ADDRESS})*$`), '[SITE=]HOST:PORT[+HOST:PORT], separated by commas'),
  },
  site: {
    flag: 'site',
    argument: 'NAME',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'proxy: new instances go to the clusters of this site first',
    ...text,
  },
  silenceTimeoutMs: {
    flag: 'silence-timeout-ms',
    argument: 'MS',
    defaultValue: SILENCE_MS,
    description: 'proxy: a cluster that has not answered for this time gets no calls',
    ...integer(750, 60_000),
  },
  fleetTls: {
    flag: 'fleet-tls',
    argument: 'on|off',
    defaultValue: undefined,
    defaultText: 'on with one of the next three',
    description: 'on: connections to the gateways of other clusters are encrypted',
    ...oneOf(['on', 'off']),
  },
  fleetTlsCa: {
    flag: 'fleet-tls-ca',
    description: 'CAs that sign the certificates of those gateways (PEM)',
    ...file,
    defaultText: 'those of Node',
  },
  fleetTlsCertificate: { flag: 'fleet-tls-certificate', description: 'client certificate for those gateways (PEM)', ...file },
  fleetTlsKey: { flag: 'fleet-tls-key', description: 'its private key (PEM)', ...file },
  fleetCredentialsFile: {
    flag: 'fleet-credentials-file',
    description: 'NAME:PASSWORD of a user who may `forward` in the other clusters',
    ...file,
  },
} satisfies Partial<OptionTable>;
