/** Makes an HTTP/2 connection to the first of some addresses that answers. */
import { readFileSync } from 'node:fs';
import type { ClientHttp2Session, SecureClientSessionOptions } from 'node:http2';
import type { Problem } from '../../../core/protocol/problem.ts';
import { refuseReference } from '../../platform/expansion.ts';
import { readTextFile } from '../../platform/text-file.ts';
import { type Cancel, scheduleAnswerTimeout, type Timers } from '../../platform/timers.ts';

/** The next address is tried beside one that has not answered for this time, ms (RFC 8305, section 5). */
const STAGGER_MS = 250;
/** An address must answer within this time, ms. */
const CONNECT_MS = 3000;
/** Bytes that a cluster may send on one stream, and on all together, before they are read. */
const STREAM_WINDOW_BYTES = 1024 * 1024;
const CONNECTION_WINDOW_BYTES = 16 * 1024 * 1024;
/** Node refuses new streams when a session holds more, MB. */
const SESSION_MEMORY_MB = 256;

/** How a process proves who it is to other clusters. The files are read for each connection, so they can be renewed. */
export interface ChannelSecurity {
  readonly isEncrypted?: boolean | undefined;
  /** PEM file of the authorities that sign the gateways' certificates. Default: those of the system. */
  readonly authority?: string | undefined;
  readonly certificate?: string | undefined;
  readonly key?: string | undefined;
  /** A file with one line, `NAME:PASSWORD`. */
  readonly credentials?: string | undefined;
}

/** A connection whose server has sent its HTTP/2 settings. Waiting for them ensures that a frozen process gets no request. */
export interface Dialed {
  readonly address: string;
  readonly session: ClientHttp2Session;
  /** The header `authorization`. */
  readonly authorization: string | undefined;
}

/** Reads the files. Throws if one cannot be used. */
export function readSecurity(security: ChannelSecurity): { tls: SecureClientSessionOptions; authorization: string | undefined } {
  const [ca, cert, key] = [security.authority, security.certificate, security.key].map((file) =>
    file === undefined ? undefined : readFileSync(file, 'utf8'),
  );
  return { tls: { ca, cert, key }, authorization: security.credentials === undefined ? undefined : authorizationIn(security.credentials) };
}

function authorizationIn(file: string): string {
  let line: string;
  try {
    line = readTextFile(file).replace(/\n$/, '');
  } catch (error) {
    throw new Error(`${file} ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
  const parts = /^([^:\n]+):([^\n]+)$/.exec(line);
  if (parts === null) throw new Error(`${file} must hold one line, NAME:PASSWORD`);
  for (const part of parts.slice(1)) refuseReference(part, file);
  return `Basic ${Buffer.from(line).toString('base64')}`;
}

/** Tries the addresses in order, with overlapping attempts, and keeps the first connection. Calls `done` once, and never synchronously. */
export function dial(
  addresses: readonly string[],
  security: ChannelSecurity,
  timers: Timers,
  done: (dialed: Dialed | Problem) => void,
): Cancel {
  const attempts = new Set<Cancel>();
  const problems: string[] = [];
  let next = 0;
  let cancelNext = timers.schedule(0, tryNext);
  const cancel = (): void => {
    cancelNext();
    for (const attempt of attempts) attempt();
  };
  function tryNext(): void {
    cancelNext();
    const address = addresses[next++];
    if (address === undefined) {
      if (attempts.size === 0) done({ problem: `no connection to ${problems.join(', ') || 'a cluster without addresses'}` });
      return;
    }
    cancelNext = timers.schedule(STAGGER_MS, tryNext);
    const attempt = connect(address, security, timers, (result) => {
      attempts.delete(attempt);
      if (typeof result !== 'string') {
        cancel();
        return done(result);
      }
      problems.push(`${address} (${result})`);
      tryNext();
    });
    attempts.add(attempt);
  }
  return cancel;
}

/** `done` gets the connection, or why there is none. */
function connect(address: string, security: ChannelSecurity, timers: Timers, done: (result: Dialed | string) => void): Cancel {
  let dialed: Dialed;
  try {
    const { tls, authorization } = readSecurity(security);
    const options = {
      ...tls,
      maxSessionMemory: SESSION_MEMORY_MB,
      settings: { initialWindowSize: STREAM_WINDOW_BYTES, enablePush: false },
    };
    // Loaded here, because a broker that is in no fleet never needs it.
    const session = process
      .getBuiltinModule('node:http2')
      .connect(`${security.isEncrypted === true ? 'https' : 'http'}://${address}`, options);
    dialed = { address, session, authorization };
  } catch (error) {
    return timers.schedule(0, () => done(error instanceof Error ? error.message : String(error)));
  }
  const { session } = dialed;
  let isOver = false;
  const end = (result?: Dialed | string): void => {
    if (isOver) return;
    isOver = true;
    cancelTimeout();
    if (result !== dialed) session.destroy();
    if (result !== undefined) done(result);
  };
  const cancelTimeout = scheduleAnswerTimeout(timers, CONNECT_MS, () => end(`no answer for ${CONNECT_MS} ms`));
  const hint = security.isEncrypted === true ? '' : '; if it uses TLS, set --fleet-tls-ca';
  // It stays for the life of the session, whose calls learn of errors from their streams.
  session.on('error', ({ code, message }: NodeJS.ErrnoException) => end(code === 'ECONNREFUSED' ? 'connection refused' : message + hint));
  session.once('close', () => end(`it closed the connection${hint}`));
  session.once('remoteSettings', () => {
    if (!session.destroyed) session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
    end(dialed);
  });
  return () => end();
}
