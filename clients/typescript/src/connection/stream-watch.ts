/**
 * Ends the streams and calls of a gateway that has stopped responding, so that they can continue at another one. gRPC keepalive would take
 * a minute, because Zeebe's gateways close connections that ping more often.
 */
import type { Endpoint } from './endpoint.ts';
import { SILENCE_MAX_MS } from './gateway-silence.ts';

/** Unanswered probes in a row before the gateway counts as down. One is not enough, because this process may have stalled itself. */
const MISSES_MAX = 2;

type Probed = Pick<Endpoint, 'address' | 'probe'>;

/** Probes one gateway while it has streams. */
export class StreamWatch {
  readonly #gateway: Probed;
  readonly #others: readonly Probed[];
  readonly #streams = new Set<(reason: string) => void>();
  #isWatching = false;

  constructor(gateway: Probed, others: readonly Probed[]) {
    this.#gateway = gateway;
    this.#others = others;
  }

  /** Call the result when the stream has ended. */
  add(abandon: (reason: string) => void): () => void {
    this.#streams.add(abandon);
    if (!this.#isWatching) this.#lookLater();
    return () => void this.#streams.delete(abandon);
  }

  #lookLater(): void {
    this.#isWatching = this.#streams.size > 0;
    if (this.#isWatching) setTimeout(() => void this.#look().then(() => this.#lookLater()), SILENCE_MAX_MS).unref();
  }

  async #look(): Promise<void> {
    for (let misses = 0; misses < MISSES_MAX; misses++) if (this.#streams.size === 0 || (await this.#gateway.probe())) return;
    const isAnotherUp = await new Promise<boolean>((resolve) => {
      const probes = this.#others.map(async (other) => (await other.probe()) && resolve(true));
      void Promise.all(probes).then(() => resolve(false));
    });
    if (!isAnotherUp) return;
    const streams = [...this.#streams];
    this.#streams.clear();
    for (const abandon of streams) abandon(`Expected the gateway at ${this.#gateway.address} to answer, but it has fallen silent`);
  }
}
