/** Finds the REST API of a cluster. */
import { AdminService } from '@millrace/proto/v1/admin';
import type { GrpcTransport } from '../calls/grpc-transport.ts';
import type { AnsweredBy } from '../calls/transport.ts';
import { MillraceError } from '../errors/errors.ts';

/** Where Camunda's REST API is by default. */
const REST_PORT = 8080;

/** A gateway of the client. */
export interface RestGateway {
  /** host:port. */
  readonly target: string;
  readonly isEncrypted: boolean;
}

/**
 * Finds and caches the address of the REST API. Unless one is `given`, it asks a gateway over gRPC for its REST port. A gateway that lacks
 * that call is assumed to use 8080.
 */
export class RestAddress {
  readonly #transport: GrpcTransport;
  readonly #gateways: readonly RestGateway[];
  readonly #isGiven: boolean;
  #found: Promise<string> | undefined;
  /** What `#found` has resolved with. */
  #address: string | undefined;
  /** The gateway of each address that was found. */
  readonly #targets = new Map<string, string>();

  constructor(given: string | undefined, transport: GrpcTransport, gateways: readonly RestGateway[]) {
    this.#transport = transport;
    this.#gateways = gateways;
    this.#isGiven = given !== undefined;
    if (given === undefined) return;
    const address = given.trim().replace(/\/+$/, '').replace(/\/v2$/, '');
    this.#found = Promise.resolve(address.includes('://') ? address : `http://${address}`);
  }

  /** Resolves with `http://host:port`, without a path. Rejects with MillraceError when no gateway answers. */
  find(): Promise<string> {
    this.#found ??= this.#ask();
    return this.#found;
  }

  /** There was no answer from an address. The next {@link find} asks the gateways again, unless the address was given. */
  failed(address: string): void {
    if (!this.#isGiven && address === this.#address) this.#found = undefined;
  }

  /**
   * Calls `abandon` when the gateway behind an address stops responding and another one answers. Returns a function that stops watching.
   */
  watch(address: string, abandon: (reason: string) => void): (() => void) | undefined {
    const target = this.#targets.get(address);
    return target === undefined ? undefined : this.#transport.watch(target, abandon);
  }

  async #ask(): Promise<string> {
    try {
      const { port, target } = await this.#askGateway();
      const isEncrypted = this.#gateways.some((gateway) => gateway.target === target && gateway.isEncrypted);
      // The gateway knows its port, but not the host under which this program reaches it.
      this.#address = `${isEncrypted ? 'https' : 'http'}://${target.replace(/:\d+$/, '')}:${port}`;
      this.#targets.set(this.#address, target);
      return this.#address;
    } catch (error) {
      this.#found = undefined;
      throw error;
    }
  }

  async #askGateway(): Promise<{ readonly port: number; readonly target: string }> {
    let target = '';
    const answered = ({ address }: AnsweredBy): void => {
      target = address;
    };
    try {
      const traits = { idempotent: true, answered };
      const { restAddress } = await this.#transport.unary(AdminService.getTopology, { after: [] }, traits, { retry: false });
      return { port: Number(/:(\d+)$/.exec(restAddress)?.[1] ?? REST_PORT), target };
    } catch (error) {
      if (!MillraceError.is(error) || error.code !== 'UNIMPLEMENTED' || error.details.address === undefined) throw error;
      return { port: REST_PORT, target: error.details.address };
    }
  }
}
