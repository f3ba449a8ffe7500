/** Reads the options of the exporter to Kafka. */
import { readTlsFiles, type TlsFiles } from './tls-files.ts';

const COMPRESSIONS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;
export type Compression = (typeof COMPRESSIONS)[number];
/** In the order in which they are tried when the option names none. PLAIN sends the password itself. */
const MECHANISMS = ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN'] as const;
const TOPIC = /^[\w.-]{1,249}$/;

export interface KafkaSettings {
  readonly clientId: string;
  readonly brokers: readonly string[];
  readonly topic: string;
  readonly compression: Compression;
  /** Reads the files anew, so a renewed certificate counts. Undefined: no TLS. */
  tls(): TlsFiles | undefined;
  /** Undefined: no SASL. */
  readonly login: { readonly username: string; readonly password: string } | undefined;
  readonly mechanisms: readonly (typeof MECHANISMS)[number][];
}

/** Throws if an option is wrong. */
export function readKafkaSettings(name: string, options: Readonly<Record<string, string>>): KafkaSettings {
  const { brokers = '', topic = 'millrace', user, password = '', tls, mechanism, compression = 'none' } = options;
  if (brokers === '') throw new Error("option 'brokers' is missing: use host:port");
  if (!TOPIC.test(topic)) throw new Error(`option 'topic' is '${topic}': use up to 249 letters, digits, dots, hyphens and underscores`);
  if (tls !== undefined && tls !== 'true' && tls !== 'false') throw new Error(`option 'tls' is '${tls}': use true or false`);
  if (readTlsFiles(options) !== undefined && tls === 'false')
    throw new Error("the options 'ca', 'cert' and 'key' need TLS: remove tls=false");
  const codec = COMPRESSIONS.find((one) => one === compression);
  if (codec === undefined) throw new Error(`option 'compression' is '${compression}': use one of ${COMPRESSIONS.join(', ')}`);
  const hasTls = tls === 'true' || readTlsFiles(options) !== undefined;
  const mechanisms = MECHANISMS.filter((one) => (mechanism === undefined ? hasTls || one !== 'PLAIN' : one === mechanism.toUpperCase()));
  if (mechanisms.length === 0) throw new Error(`option 'mechanism' is '${mechanism}': use one of ${MECHANISMS.join(', ').toLowerCase()}`);
  if (mechanism !== undefined && user === undefined) throw new Error("option 'mechanism' needs the options 'user' and 'password'");
  return {
    clientId: `millrace-${name}`,
    brokers: brokers.split(',').map((broker) => broker.trim()),
    topic,
    compression: codec,
    tls: () => readTlsFiles(options) ?? (tls === 'true' ? {} : undefined),
    login: user === undefined ? undefined : { username: user, password },
    mechanisms,
  };
}
