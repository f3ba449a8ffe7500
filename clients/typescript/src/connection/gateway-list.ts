/**
 * Chooses the gateway for a call, round robin among those that are connected. It avoids a "silent" gateway, whose commands have been
 * unanswered for a second, and most of all a "mute" one, which has also let a probe or a command time out.
 */
import type { Endpoint } from './endpoint.ts';
import { SILENCE_MAX_MS } from './gateway-silence.ts';
import { StreamWatch } from './stream-watch.ts';

/** The gateways of one cluster. */
export class GatewayList {
  readonly #endpoints: readonly Endpoint[];
  /** By address. */
  readonly #watches = new Map<string, { readonly ofStreams: StreamWatch; readonly ofCommands: StreamWatch }>();
  /**
   * Index of the gateway that was chosen last. The first one is random, so that clients spread over
   * the gateways.
   */
  #last: number;

  constructor(endpoints: readonly Endpoint[]) {
    this.#endpoints = endpoints;
    this.#last = Math.floor(Math.random() * endpoints.length);
    for (const endpoint of endpoints) {
      const others = endpoints.filter((other) => other !== endpoint);
      if (others.length === 0) continue;
      const { address, silence } = endpoint;
      // The answer to any command shows life, so a busy client sends no probes.
      const probe = async (): Promise<boolean> => !silence.isSilent(Date.now() + SILENCE_MAX_MS / 2) || (await endpoint.probe());
      this.#watches.set(address, { ofStreams: new StreamWatch(endpoint, others), ofCommands: new StreamWatch({ address, probe }, others) });
    }
  }

  /**
   * The next gateway that is connected, answers, and whose last call did not fail; undefined when there is
   * none. Connects to the others meanwhile, and probes the silent ones.
   */
  nextReady(): Endpoint | undefined {
    const nowMs = Date.now();
    for (let step = 0; step < this.#endpoints.length; step += 1) {
      this.#last = (this.#last + 1) % this.#endpoints.length;
      const endpoint = this.#endpoints[this.#last];
      if (endpoint === undefined || endpoint.backoffUntilMs > nowMs) continue;
      // The error is ignored here. A call that needs this connection will get it from its own attempt.
      if (!endpoint.isReady) endpoint.connect().catch(() => undefined);
      else if (!endpoint.silence.isSilent(nowMs)) {
        endpoint.chosen();
        return endpoint;
      } else if (this.#endpoints.length > 1) endpoint.silence.probeIfDue(endpoint.client, nowMs);
    }
    return undefined;
  }

  /**
   * Finds the best gateway when {@link nextReady} has none. One that is connected and answers comes before one that is
   * silent or could not be reached, even if its last call failed: a healthy proxy also says UNAVAILABLE, for the keys of
   * a cluster that is down. Rejects with UNAVAILABLE and `notWritten` when none can be reached.
   */
  async connect(): Promise<Endpoint> {
    const nowMs = Date.now();
    this.#last = (this.#last + 1) % this.#endpoints.length;
    const inTurn = [...this.#endpoints.slice(this.#last), ...this.#endpoints.slice(0, this.#last)];
    const rank = ({ silence }: Endpoint): number => Number(silence.isSilent(nowMs)) + Number(silence.isMute);
    const backoffMs = ({ backoffUntilMs }: Endpoint): number => Math.max(backoffUntilMs - nowMs, 0);
    const [best] = inTurn.filter(({ isReady }) => isReady).sort((a, b) => rank(a) - rank(b) || backoffMs(a) - backoffMs(b));
    if (best === undefined) return firstConnected(inTurn);
    const untried = inTurn.filter((endpoint) => !endpoint.isReady && endpoint.backoffUntilMs === 0 && rank(endpoint) === 0);
    if (untried.length === 0) return best;
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, SILENCE_MAX_MS, best);
      void firstConnected(untried)
        .then(resolve, () => resolve(best))
        .finally(() => clearTimeout(timer));
    });
  }

  get hasSeveral(): boolean {
    return this.#watches.size > 0;
  }

  /** Calls `abandon` when the gateway of a call has fallen silent and another one answers. Returns a function that stops watching. */
  watch(address: string, abandon: (reason: string) => void, isCommand = false): (() => void) | undefined {
    return this.#watches.get(address)?.[isCommand ? 'ofCommands' : 'ofStreams'].add(abandon);
  }

  /** Closes all channels. */
  close(): void {
    for (const endpoint of this.#endpoints) endpoint.close();
  }
}

/** Tries all at once, because an address that drops packets takes the whole time-out. Rejects with the failure of the last one. */
async function firstConnected(endpoints: readonly Endpoint[]): Promise<Endpoint> {
  try {
    return await Promise.any(endpoints.map((endpoint) => endpoint.connect().then(() => endpoint)));
  } catch (error) {
    throw (error as AggregateError).errors.at(-1);
  }
}
