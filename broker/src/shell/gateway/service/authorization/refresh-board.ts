/**
 * Lets only one process refresh a login session, and tells the others the result. The first to post the id of a refresh has *claimed* it. A
 * web page sends several requests at once, a load balancer spreads them, and an issuer that rotates refresh tokens treats a second use of
 * one as theft (RFC 9700, section 4.14.2).
 */
import type { Clock } from '../../../platform/clock.ts';

/** How long a claim and its result are kept, ms. Requests with the old cookie come for a while. */
const KEPT_MS = 60_000;
/** Most refreshes that are kept. */
const ENTRIES_MAX = 10_000;

/** A claim of a refresh; with `result`, its end. */
export interface RefreshNote {
  readonly id: string;
  /** Encrypted, so the board need not know the cookie secret. */
  readonly result?: string | undefined;
}

/** Neither member is set while another process is still asking the issuer. */
export interface RefreshState {
  /** The caller is the first, and must refresh. */
  readonly isGranted: boolean;
  readonly result?: string | undefined;
}

/** Posts a note on the board that all brokers and proxies use. Resolves with undefined if that cannot be reached. */
export type PostRefresh = (note: RefreshNote) => Promise<RefreshState | undefined>;

export class RefreshBoard {
  readonly #clock: Clock;
  /** Oldest first. */
  readonly #entries = new Map<string, { readonly sinceMs: number; result: string | undefined }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  post({ id, result }: RefreshNote): RefreshState {
    const nowMs = this.#clock.monotonicMs();
    for (const [oldest, { sinceMs }] of this.#entries) {
      if (nowMs - sinceMs < KEPT_MS && this.#entries.size < ENTRIES_MAX) break;
      this.#entries.delete(oldest);
    }
    const known = this.#entries.get(id);
    if (known === undefined) this.#entries.set(id, { sinceMs: nowMs, result });
    else known.result ??= result;
    return { isGranted: known === undefined && result === undefined, result: known?.result ?? result };
  }
}

declare module '../../../cluster/peers/requests.ts' {
  interface Exchanges {
    postRefresh: Exchange<RefreshNote, RefreshState>;
  }
}
