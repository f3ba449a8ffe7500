/** TLS credentials of connections, with the client's own certificate (mTLS) if it has one. */
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { type ChannelCredentials, credentials } from '@grpc/grpc-js';
import { invalidArgument, messageOf } from '../errors/errors.ts';
import { checkNames, type NamesOf } from '../values/known-names.ts';

/**
 * Certificates, each as PEM text, as bytes, or as the path of a file. Files are read again for each
 * new connection, so renewed certificates need no restart.
 *
 * @example
 * createClient({ tls: { ca: '/etc/ssl/cluster-ca.pem', cert: 'client.pem', key: 'client.key' } });
 */
export interface TlsOptions {
  /** Authorities to trust instead of those of the system. */
  readonly ca?: Uint8Array | string | undefined;
  /** Certificate chain of the client; only together with `key`. */
  readonly cert?: Uint8Array | string | undefined;
  /** Key of the client's certificate; only together with `cert`. */
  readonly key?: Uint8Array | string | undefined;
  /** Name in the gateway's certificate, when it is not the host of the address. */
  readonly serverName?: string | undefined;
}

/**
 * Returns the credentials for the next connection. It is the same object as before unless a file
 * has changed. A file that cannot be read while it is being replaced changes nothing.
 */
export type CredentialsSource = () => ChannelCredentials;

export interface Certificates {
  readonly ca: Buffer | null;
  readonly cert: Buffer | null;
  readonly key: Buffer | null;
}

const OPTION_NAMES: NamesOf<TlsOptions> = { ca: true, cert: true, key: true, serverName: true };

/**
 * Creates the source of credentials. Throws MillraceError INVALID_ARGUMENT for files that cannot be
 * read, and for a certificate without its key.
 */
export function credentialsSource(tls: boolean | TlsOptions): CredentialsSource {
  if (typeof tls === 'boolean') {
    const fixed = tls ? credentialsOf({ ca: null, cert: null, key: null }) : credentials.createInsecure();
    return () => fixed;
  }
  return fromCertificates(tls, credentialsOf);
}

/** Returns a source of what `make` builds from the certificates, anew when a file has changed. Throws as {@link credentialsSource} does. */
export function fromCertificates<T>(tls: TlsOptions, make: (certificates: Certificates) => T): () => T {
  checkNames('options of tls', tls, OPTION_NAMES);
  if ((tls.cert === undefined) !== (tls.key === undefined))
    throw invalidArgument('Expected tls.cert and tls.key together, but got only one of them');
  let certificates: Certificates;
  let current: T;
  try {
    certificates = readCertificates(tls);
    current = make(certificates);
  } catch (error) {
    throw invalidArgument(`Expected usable certificates, but ${messageOf(error)}`, error);
  }
  return () => {
    try {
      const read = readCertificates(tls);
      if (isSame(read, certificates)) return current;
      current = make(read);
      certificates = read;
    } catch {
      // Half of a pair was replaced: the other half follows, and the next connection reads again.
    }
    return current;
  };
}

/**
 * grpc-js sends an IP address as the server name (SNI), and has no option against it. RFC 6066 forbids that, and Node 26 throws.
 * Without the name, the certificate is still checked against the address.
 */
function credentialsOf({ ca, cert, key }: Certificates): ChannelCredentials {
  const secure = credentials.createSsl(ca, key, cert);
  const createConnector = secure._createSecureConnector.bind(secure);
  secure._createSecureConnector = (...args) => {
    const connector = createConnector(...args);
    const { connectionOptions } = connector as { readonly connectionOptions?: ConnectionOptions };
    if (connectionOptions?.servername !== undefined && isIP(connectionOptions.servername) !== 0) delete connectionOptions.servername;
    return connector;
  };
  return secure;
}

function isSame(one: Certificates, other: Certificates): boolean {
  const names = ['ca', 'cert', 'key'] as const;
  return names.every((name) => Buffer.compare(one[name] ?? NO_BYTES, other[name] ?? NO_BYTES) === 0);
}

const NO_BYTES = Buffer.alloc(0);

function readCertificates({ ca, cert, key }: TlsOptions): Certificates {
  return { ca: pem('tls.ca', ca), cert: pem('tls.cert', cert), key: pem('tls.key', key) };
}

/** Reads PEM text, bytes or a file. `name` is the option, for the error. */
export function pem(name: string, source: Uint8Array | string | undefined): Buffer | null {
  if (source === undefined) return null;
  if (typeof source !== 'string') return Buffer.from(source);
  if (source.includes('-----BEGIN ')) return Buffer.from(source);
  try {
    return readFileSync(source);
  } catch (error) {
    throw new Error(`${name}: ${messageOf(error)}`, { cause: error });
  }
}
