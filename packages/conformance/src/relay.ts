/**
 * A TCP relay that gives a gateway a second address, for failover tests. It can freeze as a paused machine does: it still accepts
 * connections, but answers nothing.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export class Relay {
  readonly #clients = new Set<Socket>();
  readonly #upstreams = new Set<Socket>();
  readonly #server = createServer({ noDelay: true }, (client) => this.#accept(client));
  readonly #target: URL;
  #isFrozen = false;
  #marker: { readonly text: string; isSeen: boolean } | undefined;

  private constructor(gatewayAddress: string) {
    this.#target = new URL(`tcp://${gatewayAddress}`);
  }

  static async start(gatewayAddress: string): Promise<Relay> {
    const relay = new Relay(gatewayAddress);
    await once(relay.#server.listen(0, '127.0.0.1'), 'listening');
    return relay;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Returns a function that says whether the gateway has sent this text through the relay since. */
  watchFor(text: string): () => boolean {
    const marker = { text, isSeen: false };
    this.#marker = marker;
    return () => marker.isSeen;
  }

  /** Stops answering. The connections to the gateway are closed, so that the gateway leases no job to a call that cannot receive it. */
  freeze(): void {
    this.#isFrozen = true;
    for (const upstream of this.#upstreams) upstream.destroy();
  }

  close(): void {
    this.#server.close();
    for (const socket of [...this.#clients, ...this.#upstreams]) socket.destroy();
  }

  #accept(client: Socket): void {
    this.#clients.add(client.on('error', () => {}).resume());
    if (this.#isFrozen) return;
    const upstream = connect({ host: this.#target.hostname, port: Number(this.#target.port), noDelay: true }).on('error', () => {});
    this.#upstreams.add(upstream);
    client.on('data', (bytes) => upstream.write(bytes)).on('close', () => upstream.destroy());
    upstream.on('close', () => this.#isFrozen || client.destroy());
    upstream.on('data', (bytes) => {
      if (this.#marker && bytes.includes(this.#marker.text)) this.#marker.isSeen = true;
      client.write(bytes);
    });
  }
}
