/** The network of this machine: TCP, with TLS if there are credentials. */
import net from 'node:net';
import tls from 'node:tls';
import { atEndOfRound } from './event-loop.ts';
import { LENGTH_BYTES, MessageAssembler } from './message-assembler.ts';
import type { Connection, ConnectionEnd, Credentials, Listener, Network, NetworkAddress } from './network.ts';
import { MESSAGE_BYTES_MAX, NO_REST, SEND_BUFFER_BYTES_MAX } from './network.ts';
import { connectWithSharedReadBuffer, withSharedReadBuffer } from './shared-read-buffer.ts';

/** Parts of messages from this size on are given to the socket as they are, without a copy. */
const UNCOPIED_BYTES_MIN = 8 * 1024;
/** Limit of the time for the handshake of TLS, in milliseconds. */
const TLS_HANDSHAKE_MS_MAX = 5000;
/** How long a closed connection may take to send what waits, without progress, in milliseconds. */
const CLOSE_MS_MAX = 5000;

export const nodeNetwork: Network = {
  async listen(address, accept, credentials) {
    const onSocket = (socket: net.Socket): void => accept(new SocketConnection(withSharedReadBuffer(socket)));
    const server = credentials === undefined ? net.createServer({ noDelay: true }, onSocket) : createTlsServer(credentials, onSocket);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      // Each member has a port of its own, also when several of them share the ports for clients.
      server.listen({ host: address.host, port: address.port, exclusive: true }, resolve);
    });
    // Without a listener, a failed accept would end the process. The client tries again.
    server.removeAllListeners('error').on('error', () => undefined);
    return listenerOf(server, address.host);
  },
  connect({ host, port }, credentials) {
    if (credentials === undefined) return new SocketConnection(connectWithSharedReadBuffer(host, port));
    const socket = tls.connect({ host, port, ...tlsOptions(credentials) });
    socket.setNoDelay(true);
    return new SocketConnection(socket);
  },
};

function createTlsServer(credentials: Credentials, onSocket: (socket: net.Socket) => void): tls.Server {
  const options = { ...tlsOptions(credentials), requestCert: true, rejectUnauthorized: true, handshakeTimeout: TLS_HANDSHAKE_MS_MAX };
  return tls.createServer({ ...options, noDelay: true }, onSocket);
}

function tlsOptions({ certificate, key, authority }: Credentials): tls.SecureContextOptions {
  return { cert: certificate, key, ca: authority, minVersion: 'TLSv1.3' };
}

function listenerOf(server: net.Server, host: string): Listener {
  const bound = server.address();
  const port = typeof bound === 'object' && bound !== null ? bound.port : 0;
  const address: NetworkAddress = { host, port };
  // The server counts as closed only when all connections have ended, which others decide.
  const listener = { address, close: async () => void server.close() };
  return server instanceof tls.Server
    ? { ...listener, renew: (credentials) => server.setSecureContext(tlsOptions(credentials)) }
    : listener;
}

/** The first bytes of a message are its length. The first bytes of another protocol read as a length far above the limit. */
const NO_BROKER = 'what arrives comes from no broker: give the internal ports of the brokers, 26502 by default';

/** A socket that carries whole messages. */
class SocketConnection implements Connection {
  readonly #socket: net.Socket;
  readonly #messageListeners: ((message: Uint8Array) => void)[] = [];
  readonly #closeListeners: ((end: ConnectionEnd) => void)[] = [];
  /** Messages of this round of the event loop, each in two parts. They become one write, whichever partitions they are for. */
  #unsent: Uint8Array[] = [];
  #unsentBytes = 0;
  #uncopiedBytes = 0;
  readonly #received = new MessageAssembler((message) => this.#deliver(message));
  #isOpen = true;

  constructor(socket: net.Socket) {
    this.#socket = socket;
    socket.on('data', (bytes: Buffer) => this.#receive(bytes));
    socket.on('error', (error: NodeJS.ErrnoException) => this.#ended(error.message, error.code === 'ECONNREFUSED'));
    socket.on('close', () => this.#ended('closed by the other end', false));
  }

  send(message: Uint8Array, rest = NO_REST): boolean {
    const messageBytes = message.length + rest.length;
    if (messageBytes > MESSAGE_BYTES_MAX)
      throw new Error(`Expected a message of at most ${MESSAGE_BYTES_MAX} bytes, but it has ${messageBytes}`);
    const waitingBytes = this.#unsentBytes + this.#socket.writableLength;
    if (!this.#isOpen || waitingBytes + messageBytes > SEND_BUFFER_BYTES_MAX) return false;
    if (this.#unsent.length === 0) atEndOfRound(() => this.#write());
    this.#unsent.push(message, rest);
    if (message.length >= UNCOPIED_BYTES_MIN) this.#uncopiedBytes += message.length;
    if (rest.length >= UNCOPIED_BYTES_MIN) this.#uncopiedBytes += rest.length;
    this.#unsentBytes += LENGTH_BYTES + messageBytes;
    return true;
  }

  onMessage(listener: (message: Uint8Array) => void): void {
    this.#messageListeners.push(listener);
  }

  onClose(listener: (end: ConnectionEnd) => void): void {
    this.#closeListeners.push(listener);
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#write();
    this.#socket.setTimeout(CLOSE_MS_MAX, () => this.#socket.destroy());
    this.#socket.end(() => this.#socket.destroy());
    this.#ended('closed', false);
  }

  #write(): void {
    const parts = this.#unsent;
    // Each write to the socket costs more than a copy of small parts.
    const copied = Buffer.allocUnsafe(this.#unsentBytes - this.#uncopiedBytes);
    const hasLargeParts = this.#uncopiedBytes > 0;
    this.#unsent = [];
    this.#unsentBytes = 0;
    this.#uncopiedBytes = 0;
    if (parts.length === 0 || !this.#isOpen) return;
    if (hasLargeParts) this.#socket.cork();
    let from = 0;
    let at = 0;
    for (let index = 0; index < parts.length; index++) {
      const part = parts[index] as Uint8Array;
      if (index % 2 === 0) at = copied.writeUInt32LE(part.length + (parts[index + 1] as Uint8Array).length, at);
      if (part.length < UNCOPIED_BYTES_MIN) {
        copied.set(part, at);
        at += part.length;
        continue;
      }
      if (at > from) this.#socket.write(copied.subarray(from, at));
      this.#socket.write(part);
      from = at;
    }
    if (at > from) this.#socket.write(from === 0 ? copied : copied.subarray(from));
    if (hasLargeParts) this.#socket.uncork();
  }

  #receive(bytes: Buffer): void {
    if (this.#isOpen && !this.#received.add(bytes)) this.#fail(NO_BROKER);
  }

  #deliver(message: Uint8Array): void {
    if (this.#isOpen) for (const listener of this.#messageListeners) listener(message);
  }

  #fail(reason: string): void {
    this.#socket.destroy();
    this.#ended(reason, false);
  }

  #ended(reason: string, isRefused: boolean): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    for (const listener of this.#closeListeners) listener({ reason, isRefused });
  }
}
