/** The interface of the network between brokers. */

/** Limit of one message, in bytes. Whoever has more to send cuts it. */
export const MESSAGE_BYTES_MAX = 128 * 1024;
/** The second part of a message that has one part. */
export const NO_REST: Uint8Array = new Uint8Array(0);
/** Limit of the bytes that wait for one connection. Beyond it, messages are refused. */
export const SEND_BUFFER_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Opens and accepts connections. A connection delivers whole messages in order, each once, until it
 * ends.
 */
export interface Network {
  /**
   * Listens on an address. Port 0 selects a free port. With credentials, only clients with a
   * certificate of the same authority get a connection. Rejects with an Error with a `code` if the
   * address cannot be used, and with an Error if the credentials are not valid.
   */
  listen(address: NetworkAddress, accept: (connection: Connection) => void, credentials?: Credentials): Promise<Listener>;
  /**
   * Opens a connection. Messages may be sent at once. If it fails, `onClose` of the connection gives
   * the reason.
   */
  connect(address: NetworkAddress, credentials?: Credentials): Connection;
}

export interface NetworkAddress {
  readonly host: string;
  readonly port: number;
}

/** Certificates for TLS, each as text in PEM format. */
export interface Credentials {
  readonly certificate: string;
  readonly key: string;
  /** The certificates of the authorities that signed those of the other machines. */
  readonly authority: string;
}

/** A listener. `address` has the true port, also after port 0. */
export interface Listener {
  readonly address: NetworkAddress;
  /** Uses other certificates for new connections. Only a listener with credentials has it. */
  renew?(credentials: Credentials): void;
  /** Accepts no more connections. Those that are open stay open. */
  close(): Promise<void>;
}

/** A connection, as one of its ends sees it. */
export interface Connection {
  /**
   * Sends a message, which may be in two parts, so that the caller need not copy a large payload
   * behind its header. Returns false when the connection has ended or its send buffer is full; then
   * the message is dropped. Do not change the bytes afterwards.
   */
  send(message: Uint8Array, rest?: Uint8Array): boolean;
  onMessage(listener: (message: Uint8Array) => void): void;
  /** Calls the listener once, when the connection has ended, also after {@link close}. */
  onClose(listener: (end: ConnectionEnd) => void): void;
  /** Ends the connection. What was sent before still arrives. */
  close(): void;
}

/** Why a connection has ended. */
export interface ConnectionEnd {
  readonly reason: string;
  /** The machine answered, but no process listens on the port. */
  readonly isRefused: boolean;
}

/** Returns an address as `host:port`. An IPv6 address gets brackets. */
export function addressText({ host, port }: NetworkAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Reads `host:port`. Returns undefined when the text has another form. */
export function parseAddress(text: string): NetworkAddress | undefined {
  const found = /^(?:\[([0-9a-fA-F:.]+)\]|([^\s:[\],]+)):(\d{1,5})$/.exec(text);
  const port = Number(found?.[3]);
  return found && port <= 65_535 ? { host: found[1] ?? found[2] ?? '', port } : undefined;
}
