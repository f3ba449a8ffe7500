/** The connections of this member to all others, over the network. */
import type { Logger } from '../../platform/logger.ts';
import {
  addressText,
  type Connection,
  type Credentials,
  type Listener,
  type NetworkAddress,
  parseAddress,
} from '../../platform/network.ts';
import type { Platform } from '../../platform/platform.ts';
import { sleep } from '../../platform/timers.ts';
import { Dialer, type DialProblem } from './dialer.ts';
import { foreignRefusal, Handshake, type HandshakeEnd } from './handshake.ts';
import { foreignBetween, type Hello, PROTOCOL_VERSIONS } from './hello.ts';
import { type Handlers, Link, type PacketHandler, type RequestHandler, TICK_MS } from './link.ts';
import type { Peers, RequestOptions, RequestProblem, Topic } from './peers.ts';
import { type Provenance } from './provenance.ts';

/** Most members that are connected, and most incoming connections that may be in their handshake. */
const LINKS_MAX = 256;
const HANDSHAKES_MAX = 128;
/** Most entries in the maps of addresses and of logged reasons. The oldest entries make room. */
const ADDRESSES_MAX = 1024;
/** Random bytes of each connection, over which members prove that they know the secret. */
const NONCE_BYTES = 16;
/** When two members dial each other at once and one connection is dropped as surplus: the wait for the other to open, in ms. */
const OTHER_CONNECTION_MS_MAX = 500;
/** How long a request with `endsInSilence`, which gives up on a silent member, waits for a connection, in milliseconds. */
const CONNECTING_MS_MAX = 100;
/** Attempts to connect to a member again after its connection has ended, and the time between them, in ms. */
const REDIALS_MAX = 5;
const REDIAL_MS = 60;

export interface PeersOptions {
  readonly platform: Pick<Platform, 'clock' | 'random' | 'timers' | 'network'>;
  /** Id of this member. */
  readonly id: string;
  /** Where to listen. Port 0 selects a free port. */
  readonly listen: NetworkAddress;
  /** The host under which others reach this member. */
  readonly advertiseHost: string;
  /** Settings that must be equal on both sides of a connection, such as the name of the cluster. */
  readonly mustMatch: Readonly<Record<string, string>>;
  /** Which cluster the data of this member belongs to. Call {@link ConnectedPeers.checkProvenance} when it has changed. */
  readonly provenance?: () => Provenance;
  /** The build of this member and the feature levels that it supports, which the handshake compares. */
  readonly build?: () => Hello['build'];
  /** Members with another secret are refused. By default, there is none. */
  readonly secret?: string | undefined;
  /** With credentials, all connections use TLS, and each side checks the certificate of the other. */
  readonly credentials?: Credentials | undefined;
  /** Multiplies the time for which a member may be silent, for slow links. Default 1. */
  readonly timeoutFactor?: number;
  readonly log: Logger;
}

type ConnectionListener = Parameters<Peers['onConnection']>[0];

/** Listens for other members. Rejects as `Network.listen` does. */
export async function openPeers(options: PeersOptions): Promise<ConnectedPeers> {
  let accept = (connection: Connection): void => connection.close();
  const { platform, listen, credentials, advertiseHost } = options;
  const listener = await platform.network.listen(listen, (connection) => accept(connection), credentials);
  const peers = new ConnectedPeers(options, listener, addressText({ host: advertiseHost, port: listener.address.port }));
  accept = (connection) => peers.accept(connection);
  return peers;
}

export class ConnectedPeers implements Peers {
  #options: PeersOptions;
  readonly #listener: Listener;
  readonly #own: Omit<Hello, 'nonce'>;
  readonly #handlers: Handlers = { packets: new Map(), requests: new Map() };
  readonly #listeners = new Set<ConnectionListener>();
  readonly #dialer: Dialer;
  readonly #links = new Map<string, Link>();
  /** Connections by address: the one that the member has told, and those that this one has dialed. */
  readonly #linkAt = new Map<string, Link>();
  /** The last known addresses of members. */
  readonly #addresses = new Map<string, string>();
  /** Members whose process has ended: their host has refused a connection since the last one closed. */
  readonly #refused = new Set<string>();
  /** The last reason why there is no connection, by address. So each is logged once. */
  readonly #logged = new Map<string, string>();
  /** Packets that wait for the first connection to an address, one for each. */
  readonly #waiting = new Map<string, { readonly topic: Topic; readonly payload: Uint8Array }>();
  #refusal: string | undefined;
  /**
   * The first member whose log samples (checksums of a few batches) contradict this member's. If a second one does, this member's data
   * counts as foreign ("outvoted").
   */
  #firstDifferent: string | undefined;
  #isOutvoted = false;
  #handshakes = 0;
  #cancelTick: () => void = () => undefined;
  #isClosed = false;

  constructor(options: PeersOptions, listener: Listener, address: string) {
    const { platform, id, mustMatch } = options;
    this.#options = options;
    this.#listener = listener;
    const process = Buffer.from(platform.random.bytes(12)).toString('hex');
    const { min, max } = PROTOCOL_VERSIONS;
    this.#own = { member: id, address, process, protocolMin: min, protocolMax: max, mustMatch };
    this.#dialer = new Dialer((to) => this.#attempt(to), platform);
    this.#tick();
  }

  get id(): string {
    return this.#own.member;
  }

  /** Where others reach this member, as `host:port`. */
  get address(): string {
    return this.#own.address;
  }

  send(to: string, topic: Topic, payload: Uint8Array): boolean {
    const link = this.#links.get(to);
    if (link !== undefined) return link.send(topic, payload);
    const address = this.#addresses.get(to);
    return address !== undefined && this.#sendLater(address, topic, payload);
  }

  /** Sends a packet to an address, whoever is there. See {@link Peers.send}. */
  sendTo(address: string, topic: Topic, payload: Uint8Array): boolean {
    const link = this.#linkAt.get(address);
    return link === undefined ? this.#sendLater(address, topic, payload) : link.send(topic, payload);
  }

  onPacket(topic: Topic, handler: PacketHandler): void {
    this.#handlers.packets.set(topic, (from, payload) => {
      try {
        handler(from, payload);
      } catch (error) {
        // One packet that cannot be read must not end the process.
        this.#options.log.error({ from, topic }, `a packet could not be handled: ${String(error)}`);
      }
    });
  }

  request(to: string, topic: Topic, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array | RequestProblem> {
    return this.#links.get(to)?.request(topic, payload, options) ?? this.#dialAndRequest(to, topic, payload, options);
  }

  async #dialAndRequest(to: string, topic: Topic, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array | RequestProblem> {
    const address = this.#addresses.get(to);
    if (address === undefined) return { kind: 'notSent', problem: `member ${to} is not known` };
    const { clock } = this.#options.platform;
    const startMs = clock.monotonicMs();
    const problem = await this.#within(options, this.#dialer.dial(address));
    const link = this.#links.get(to);
    if (link === undefined)
      return { kind: 'notSent', problem: `member ${to} (${address}) cannot be reached: ${problem?.problem ?? 'another member is there'}` };
    return link.request(topic, payload, { ...options, timeoutMs: options.timeoutMs - (clock.monotonicMs() - startMs) });
  }

  onRequest(topic: Topic, handler: RequestHandler): void {
    this.#handlers.requests.set(topic, handler);
  }

  get isIsolated(): boolean {
    for (const link of this.#links.values()) if (link.isLive) return false;
    return true;
  }

  /**
   * Tells all members that this one may say nothing for so long, because it begins a long piece of work. They do
   * not give up their requests meanwhile. Await a turn of the event loop before the work, so that the packets leave.
   */
  announceSilence(silentMs: number): void {
    for (const link of this.#links.values()) link.announceSilence(silentMs);
  }

  onConnection(listener: ConnectionListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** What a member has said about itself in the handshake of its open connection. */
  helloOf(member: string): Hello | undefined {
    return this.#links.get(member)?.hello;
  }

  /** Whether the process of a member has ended, which its host shows by refusing connections. */
  hasEnded(member: string): boolean {
    return this.#refused.has(member);
  }

  /** Why others do not accept this member; undefined while one does, or when nobody has answered. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  get isConnected(): boolean {
    return this.#links.size > 0;
  }

  /**
   * Ends the connections to members that turn out to belong to another cluster. `provenance`: what `member` has said
   * since its hello. Returns whether that member is still connected.
   */
  checkProvenance(member = '', provenance: Provenance = {}): boolean {
    for (const link of [...this.#links.values()]) {
      const problem = foreignBetween(this.#current, link.hello.member === member ? { ...link.hello, provenance } : link.hello);
      if (problem !== undefined) this.#end(link, problem);
    }
    return this.#links.has(member);
  }

  get #current(): Omit<Hello, 'nonce'> {
    return { ...this.#own, provenance: { ...this.#options.provenance?.(), ...(this.#isOutvoted && { isOutvoted: true }) } };
  }

  /** Tells where a member is. Without it, only members that have connected themselves are known. */
  setAddress(member: string, address: string): void {
    if (member !== this.id) remember(this.#addresses, member, address);
  }

  /** Handles a connection that another member, or a stranger, has opened. */
  accept(connection: Connection): void {
    if (this.#isClosed || this.#handshakes >= HANDSHAKES_MAX) return connection.close();
    this.#handshakes++;
    return this.#greet(connection, false, (end) => {
      this.#handshakes--;
      this.#noteRefusal(end);
      if (end.kind === 'failed') this.#logOnce('', `a connection was refused: ${end.reason}`);
    });
  }

  /** Uses another secret or other certificates for new connections. Returns a function that ends those that are open now. */
  renew(changed: Pick<PeersOptions, 'secret' | 'credentials'>): () => void {
    this.#options = { ...this.#options, ...changed };
    if (changed.credentials !== undefined) this.#listener.renew?.(changed.credentials);
    const old = new WeakSet(this.#links.values());
    return () => {
      for (const link of [...this.#links.values()]) if (old.has(link)) this.#end(link, 'its secret or authority was replaced');
    };
  }

  /** Ends all connections. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelTick();
    for (const link of [...this.#links.values()]) this.#end(link, 'this member stops');
    await this.#listener.close();
  }

  /** Sends a packet as soon as there is a connection. Only the first packet waits for it. */
  #sendLater(address: string, topic: Topic, payload: Uint8Array): boolean {
    if (this.#isClosed || this.#dialer.isDialing(address)) return false;
    this.#waiting.set(address, { topic, payload });
    void this.#dialer.dial(address).then(() => this.#sendWaiting(address));
    return true;
  }

  #sendWaiting(address: string): void {
    const waiting = this.#waiting.get(address);
    this.#waiting.delete(address);
    if (waiting !== undefined) this.#linkAt.get(address)?.send(waiting.topic, waiting.payload);
  }

  /** Waits for an attempt to connect, but not longer than the request may take. */
  #within(
    { timeoutMs, signal, endsInSilence }: RequestOptions,
    dialed: Promise<DialProblem | undefined>,
  ): Promise<DialProblem | undefined> {
    return new Promise((resolve) => {
      const end = (problem: DialProblem | undefined): void => {
        cancelTimer();
        signal?.removeEventListener('abort', giveUp);
        resolve(problem);
      };
      const giveUp = (): void => end({ problem: 'there was no connection in time', isRefused: false });
      const cancelTimer = this.#options.platform.timers.schedule(
        endsInSilence ? Math.min(timeoutMs, CONNECTING_MS_MAX) : timeoutMs,
        giveUp,
      );
      signal?.addEventListener('abort', giveUp);
      void dialed.then(end);
    });
  }

  /** Opens a connection to an address. */
  #attempt(address: string): Promise<DialProblem | undefined> {
    const target = parseAddress(address);
    if (target === undefined) return Promise.resolve({ problem: `'${address}' is not an address`, isRefused: false });
    return new Promise((resolve) => {
      const connection = this.#options.platform.network.connect(target, this.#options.credentials);
      this.#greet(connection, true, (end) => resolve(this.#attempted(address, end)));
    });
  }

  async #attempted(address: string, end: HandshakeEnd): Promise<DialProblem | undefined> {
    this.#noteRefusal(end);
    if (end.kind === 'self') return { problem: 'this member is there itself', isRefused: false };
    if (end.kind === 'failed') {
      this.#logOnce(address, `no connection to ${address}: ${end.reason}`);
      if (end.isRefused) this.#reportRefused(address);
      return { problem: end.reason, isRefused: end.isRefused };
    }
    const { member } = end.hello;
    if (end.kind === 'surplus') await this.#opened(member);
    const link = this.#links.get(member);
    if (link === undefined) return { problem: 'the connection has ended again', isRefused: false };
    this.#linkAt.set(address, link);
    this.#logged.delete(address);
    return undefined;
  }

  #noteRefusal(end: HandshakeEnd): void {
    const different = end.kind === 'failed' ? end.otherLogOf : undefined;
    if (different !== undefined && (this.#firstDifferent ??= different) !== different) {
      this.#isOutvoted = true;
      this.checkProvenance();
    }
    if (end.kind === 'failed' && end.isUnfit && this.#links.size === 0) this.#refusal = end.reason;
  }

  /** Resolves when there is a connection to a member, or after a short time. */
  #opened(member: string): Promise<void> {
    if (this.#links.has(member)) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        cancelTimer();
        removeListener();
        resolve();
      };
      const cancelTimer = this.#options.platform.timers.schedule(OTHER_CONNECTION_MS_MAX, end);
      const removeListener = this.onConnection((opened, { isOpen }) => (isOpen && opened === member ? end() : undefined));
    });
  }

  #greet(connection: Connection, isDialer: boolean, ended: (end: HandshakeEnd) => void): void {
    const { platform, secret = '' } = this.#options;
    let link: Link | undefined;
    const handshake = new Handshake(connection, {
      own: { ...this.#current, build: this.#options.build?.(), nonce: Buffer.from(platform.random.bytes(NONCE_BYTES)).toString('hex') },
      secret,
      isDialer,
      timers: platform.timers,
      judge: (hello) => this.#judge(hello),
      ended: (end) => {
        if (end.kind === 'accepted') link = this.#open(end.hello, connection);
        ended(end);
      },
    });
    connection.onMessage((message) => {
      if (link === undefined) return handshake.receive(message);
      const problem = link.receive(message);
      return problem === undefined ? undefined : this.#end(link, problem);
    });
    connection.onClose(({ reason, isRefused }) => (link === undefined ? handshake.fail(reason, isRefused) : this.#end(link, reason)));
  }

  /** Decides whether a new connection is used. A working connection to the same member is kept, because requests are under way on it. */
  #judge(hello: Hello): ReturnType<ConstructorParameters<typeof Handshake>[1]['judge']> {
    // This member may have learned its identity during the handshake.
    const foreign = foreignRefusal(this.#current, hello);
    if (foreign !== undefined) return foreign;
    const known = this.#links.get(hello.member);
    if (known === undefined && this.#links.size >= LINKS_MAX) return { problem: `member ${this.id} is connected to ${LINKS_MAX} others` };
    if (known?.isLive !== true) return 'accepted';
    if (known.hello.process === hello.process) return 'surplus';
    // The old process announced a pause and died during it, without its host closing the connection. This is its successor.
    if (known.hello.address === hello.address && known.isSilent) return 'accepted';
    return {
      problem: `two processes have the id ${hello.member}, at ${known.hello.address} and ${hello.address}: give each broker a --node-id of its own`,
    };
  }

  #open(hello: Hello, connection: Connection): Link {
    const { member, address } = hello;
    const link = new Link(hello, connection, this.#handlers, this.#options.platform.timers, this.#options.timeoutFactor ?? 1);
    const old = this.#links.get(member);
    this.#links.set(member, link);
    if (old !== undefined) {
      this.#end(old, 'there is a newer connection');
      this.#report(member, { isOpen: false, isRefused: false });
    }
    this.#linkAt.set(address, link);
    this.#sendWaiting(address);
    remember(this.#addresses, member, address);
    this.#refused.delete(member);
    this.#refusal = undefined;
    this.#options.log.info({ member, address }, 'connected to a member');
    this.#report(member, { isOpen: true, isRefused: false });
    return link;
  }

  #end(link: Link, reason: string): void {
    const { member, address } = link.hello;
    for (const [at, candidate] of this.#linkAt) if (candidate === link) this.#linkAt.delete(at);
    const wasCurrent = this.#links.get(member) === link;
    if (wasCurrent) this.#links.delete(member);
    link.close(reason);
    if (!wasCurrent) return;
    this.#options.log.info({ member, address, reason }, 'the connection to a member has ended');
    this.#report(member, { isOpen: false, isRefused: false });
    void this.#redial(address);
  }

  /**
   * Connects again, which also tells whether the member's process has ended: its host then refuses the connection. While the host is still
   * cleaning up the process, it may reset the connection instead. That proves nothing, so the attempt is repeated.
   */
  async #redial(address: string): Promise<void> {
    for (let attempt = 0; attempt < REDIALS_MAX && !this.#isClosed; attempt++) {
      const problem = await this.#dialer.dial(address);
      if (problem === undefined || problem.isRefused) return;
      await sleep(this.#options.platform.timers, REDIAL_MS);
    }
  }

  #reportRefused(address: string): void {
    for (const [member, known] of this.#addresses) {
      if (known !== address || this.#links.has(member) || this.#refused.has(member)) continue;
      this.#refused.add(member);
      this.#report(member, { isOpen: false, isRefused: true });
    }
  }

  #report(member: string, state: Parameters<ConnectionListener>[1]): void {
    for (const listener of [...this.#listeners]) listener(member, state);
  }

  #logOnce(address: string, text: string): void {
    if (this.#isClosed || this.#logged.get(address) === text) return;
    remember(this.#logged, address, text);
    this.#options.log.warn({}, text);
  }

  #tick(): void {
    this.#cancelTick = this.#options.platform.timers.schedule(TICK_MS, () => this.#tick());
    this.#dialer.tick();
    for (const link of [...this.#links.values()]) {
      const problem = link.tick();
      if (problem !== undefined) this.#end(link, problem);
    }
  }
}

/** Sets an entry. If there are too many, the oldest one is forgotten. */
function remember(entries: Map<string, string>, key: string, value: string): void {
  entries.delete(key);
  entries.set(key, value);
  const [oldest] = entries.keys();
  if (entries.size > ADDRESSES_MAX && oldest !== undefined) entries.delete(oldest);
}
