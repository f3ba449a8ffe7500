/** Accepts the connections of clients, with TLS if there is a certificate. */
import { createServer, type Server, type Socket } from 'node:net';
import tls, { TLSSocket } from 'node:tls';
import { type CertificateFiles, pathsOf, readCertificateFiles } from '../../platform/certificate-files.ts';
import { systemClock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { ReloadedFiles } from '../../platform/reloaded-files.ts';
import type { Timers } from '../../platform/timers.ts';
import { CONNECTIONS_MAX, HEADERS_TIMEOUT_MS } from './limits.ts';

/** Files in PEM format. */
export interface TlsFiles {
  /** The certificate of the server, and those between it and the authority. */
  readonly certificate: string;
  readonly key: string;
  /** Authorities whose clients may connect. Undefined: clients need no certificate. */
  readonly clientAuthority?: string | undefined;
}

/** What a listener needs. */
export interface ListenerOptions {
  readonly tls?: TlsFiles | undefined;
  readonly timers: Timers;
  readonly log?: Logger | undefined;
}

/** HTTP/2 allows only these ciphers with TLS 1.2 (RFC 9113, section 9.2.2). */
const CIPHERS = 'TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:ECDHE+AESGCM:ECDHE+CHACHA20';

/**
 * Creates a server that is not bound to a port yet. Rejects when a file cannot be read or when the
 * key does not belong to the certificate.
 */
export async function createListener(options: ListenerOptions, accept: (socket: Socket) => void): Promise<Server> {
  const { tls: files } = options;
  const server =
    files === undefined
      ? createServer({ noDelay: true }, accept)
      : await secureServer((secure) => tls.createServer({ ...secure, ALPNProtocols: ['h2'] }, accept), files, options);
  server.maxConnections = CONNECTIONS_MAX;
  return server;
}

/**
 * Creates a server with these files, and renews its certificate when they change. Rejects when a file
 * cannot be used.
 */
export async function secureServer<S extends tls.Server>(
  create: (options: tls.TlsOptions) => S,
  files: TlsFiles,
  options: ListenerOptions,
): Promise<S> {
  const reloaded = reloadedTlsFiles(files, options);
  const server = create({
    ...reloaded.value.pem,
    ciphers: CIPHERS,
    minVersion: 'TLSv1.2',
    requestCert: files.clientAuthority !== undefined,
    rejectUnauthorized: true,
    handshakeTimeout: HEADERS_TIMEOUT_MS,
    noDelay: true,
  });
  reloaded.onChange(({ pem }) => server.setSecureContext({ ...pem, ciphers: CIPHERS, minVersion: 'TLSv1.2' }));
  server.on('secureConnection', (socket) => closeAtExpiry(socket, options.timers));
  server.on('close', () => reloaded.close());
  return server;
}

/** TLS checks a client's certificate only at the handshake. */
function closeAtExpiry(socket: TLSSocket, timers: Timers): void {
  if (!socket.authorized) return;
  const leftMs = Date.parse(socket.getPeerCertificate().valid_to) - systemClock.nowMs();
  socket.once(
    'close',
    timers.schedule(leftMs, () => socket.destroy()),
  );
}

/** Throws when a file cannot be used. */
export function reloadedTlsFiles(
  { certificate, key, clientAuthority: authority }: TlsFiles,
  { timers, log }: ListenerOptions,
): ReloadedFiles<CertificateFiles> {
  const paths = { certificate, key, authority };
  return new ReloadedFiles({ subject: 'the certificate', files: pathsOf(paths), load: () => readCertificateFiles(paths), timers, log });
}

/** Returns whom the certificate of a client names. */
export function certificateNameOf(socket: Socket): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  const name: string | string[] | undefined = socket.getPeerCertificate().subject?.CN;
  return Array.isArray(name) ? name[0] : name;
}
