/**
 * Lets all plain connections read into one buffer. Otherwise Node creates a buffer for each read, and V8
 * collects the whole heap when it has counted enough of their bytes.
 */
import { connect, type OnReadOpts, Socket, type SocketConstructorOpts } from 'node:net';
import { TLSSocket } from 'node:tls';

/** Most bytes of one read. Node has the same limit. */
const READ_BYTES_MAX = 64 * 1024;
const shared = Buffer.allocUnsafeSlow(READ_BYTES_MAX);

/** The connection of the operating system within a socket. Node does not document it. */
interface WithHandle {
  _handle?: { readonly useUserBuffer?: unknown } | null;
}

/**
 * Returns the socket to use in place of one that a server has just accepted. Its chunks are valid only during their `data`
 * event. A socket with TLS stays as it is, and so does each socket of a runtime that has no such handles.
 */
export function withSharedReadBuffer(accepted: Socket): Socket {
  const owner = accepted as WithHandle;
  const handle = owner._handle;
  if (accepted instanceof TLSSocket || typeof handle?.useUserBuffer !== 'function') return accepted;
  // Node has the option `onread` only for a new socket, and a server does not pass it on. So a new socket gets the handle.
  const socket: Socket = new Socket({ handle, onread: readsOf(() => socket) } as unknown as SocketConstructorOpts);
  owner._handle = null;
  // The server counts the accepted socket as a connection until it is destroyed.
  socket.once('close', () => accepted.destroy());
  return socket;
}

/** Opens a plain connection without Nagle's delay. Its chunks are valid only during their `data` event. */
export function connectWithSharedReadBuffer(host: string, port: number): Socket {
  const socket: Socket = connect({ host, port, noDelay: true, onread: readsOf(() => socket) });
  return socket;
}

function readsOf(socket: () => Socket): OnReadOpts {
  return {
    buffer: shared,
    callback(bytes) {
      socket().emit('data', shared.subarray(0, bytes));
      return true;
    },
  };
}
