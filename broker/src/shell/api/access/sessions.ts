/**
 * The sessions of people who have signed in to the web page with OpenID Connect. A session lives in an encrypted cookie, and is confirmed
 * with the issuer every few minutes by a token refresh.
 *
 * An issuer may treat a second use of a refresh token as theft, so concurrent requests must agree on who refreshes. They do so on a board:
 * a table that grants each refresh to the first who posts it, and passes the result to the others. Each process has a board of its own, and
 * the cluster has a shared one.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type AccessRule, rulesOf } from '../../gateway/service/authorization/caller.ts';
import { type PostRefresh, RefreshBoard } from '../../gateway/service/authorization/refresh-board.ts';
import type { Clock } from '../../platform/clock.ts';
import type { SignInSettings, TokenSettings } from './access-file.ts';
import { ISSUER_MS_MAX } from './issuer-keys.ts';
import { type Attempt, type Grant, OpenIdProvider, SignInError } from './openid-provider.ts';
import { COOKIE_BYTES_MAX, SessionCookies } from './session-cookies.ts';
import type { Identity } from './token-claims.ts';

const SESSION_COOKIE = 'millrace-session';
/** Longest session, ms. Then the browser goes to the issuer again, which may not even ask. */
const SESSION_MS_MAX = 12 * 60 * 60_000;
/** The issuer is asked this often whether a person is still signed in, ms. */
const CONFIRM_MS = 5 * 60_000;
/** The time until the next attempt while the issuer does not answer, ms. */
const RETRY_MS = 60_000;
/** A session ends when the issuer has not confirmed it for so long and does not answer, ms. */
const UNCONFIRMED_MS_MAX = 60 * 60_000;
/** Time for signing in at the issuer, seconds. */
const ATTEMPT_S = 15 * 60;
/** The cookie name for which the result of a refresh is encrypted. No cookie has it, so the result cannot be used as one. */
const REFRESH_RESULT = 'millrace-refresh';
/** How often, and for how long, a request polls for the result of another request's refresh, which takes up to four calls to the issuer. */
const RESULT_POLL_MS = 50;
const RESULT_WAIT_MS_MAX = 4 * ISSUER_MS_MAX;
/** Most ended sessions that are remembered. */
const REMEMBERED_MAX = 10_000;

/** The content of the cookie. Times are milliseconds since 1970. */
interface Session extends Grant {
  readonly id: string;
  readonly endMs: number;
  readonly confirmedMs: number;
  readonly askAgainMs: number;
}

/** What a browser is told. */
export interface Redirect {
  readonly location: string;
  /** Headers `set-cookie`. */
  readonly cookies: readonly string[];
}

/** Who has a session, with the cookie that replaces theirs, if it has changed. */
interface Resumed {
  readonly identity: Identity | undefined;
  readonly cookies: readonly string[];
}

export interface SessionsOptions {
  readonly signIn: SignInSettings;
  readonly tokens: TokenSettings;
  readonly clock: Clock;
  /** Posts to the cluster's shared board. Without it, this process refreshes without asking others. */
  readonly postRefresh?: PostRefresh | undefined;
  /** The rules that are in use. */
  rules(): readonly AccessRule[];
}

export class Sessions {
  readonly #options: SessionsOptions;
  readonly #provider: OpenIdProvider;
  readonly #cookies: SessionCookies;
  /** Ids of the sessions that were signed out here. Other brokers learn it from the issuer. */
  readonly #ended = new Set<string>();
  /** Coordinates the requests within this process, also while the shared board cannot be reached. */
  readonly #ownBoard: RefreshBoard;

  constructor(options: SessionsOptions) {
    this.#options = options;
    this.#ownBoard = new RefreshBoard(options.clock);
    this.#provider = new OpenIdProvider(options.signIn, options.tokens);
    this.#cookies = new SessionCookies(options.signIn, options.tokens.issuer);
  }

  /** Begins a sign-in: redirects to the issuer, which redirects to `callback`, and that to `next`. Rejects with a SignInError. */
  async begin(callback: string, next: string): Promise<Redirect> {
    const { location, attempt } = await this.#provider.begin(callback);
    const name = attemptCookie(attempt.state);
    const sealed = await this.#cookies.seal(name, { ...attempt, next }, this.#nowMs() + ATTEMPT_S * 1000);
    return { location, cookies: [this.#cookies.header(name, sealed, ATTEMPT_S)] };
  }

  /** Starts the session of a browser that comes back from the issuer to `address`. Rejects with a SignInError. */
  async finish(address: URL, cookieHeader: string | undefined): Promise<Redirect> {
    const name = attemptCookie(address.searchParams.get('state') ?? '');
    const attempt = await this.#cookies.open<Attempt & { readonly next: string }>(name, cookieHeader, this.#nowMs());
    if (attempt === undefined)
      throw new SignInError('it took too long, was begun in another browser, or this browser keeps no cookies', true);
    const grant = await this.#provider.finish(address, attempt);
    const nowMs = this.#nowMs();
    const session = { ...grant, id: randomUUID(), endMs: nowMs + SESSION_MS_MAX, confirmedMs: nowMs, askAgainMs: nowMs + CONFIRM_MS };
    return { location: attempt.next, cookies: [await this.#cookieOf(session), this.#cookies.removal(name)] };
  }

  /** Returns who a request comes from. */
  async resume(cookieHeader: string | undefined): Promise<Resumed> {
    const session = await this.#sessionIn(cookieHeader);
    if (session?.refreshToken === undefined || session.askAgainMs > this.#nowMs()) return { identity: session, cookies: [] };
    const confirmed = await this.#confirmed(session, session.refreshToken);
    // The cookie is not removed: another broker may just have replaced it by a good one.
    if (confirmed === undefined || this.#ended.has(session.id)) return { identity: undefined, cookies: [] };
    // For the same reason, an unchanged session is not sent again.
    return { identity: confirmed, cookies: confirmed.askAgainMs === session.askAgainMs ? [] : [await this.#cookieOf(confirmed)] };
  }

  /** Ends the session of a browser, and leads through the issuer to `afterwards`. */
  async end(cookieHeader: string | undefined, afterwards: string): Promise<Redirect> {
    const session = await this.#sessionIn(cookieHeader);
    if (session !== undefined) remember(this.#ended, session.id);
    const atIssuer = await this.#provider.end(session ?? {}, afterwards).catch(() => undefined);
    return { location: atIssuer ?? afterwards, cookies: [this.#cookies.removal(SESSION_COOKIE)] };
  }

  async #sessionIn(cookieHeader: string | undefined): Promise<Session | undefined> {
    const session = await this.#cookies.open<Session>(SESSION_COOKIE, cookieHeader, this.#nowMs());
    return session === undefined || this.#ended.has(session.id) ? undefined : session;
  }

  /** Refreshes the session, or waits for the request that does so, here or in another process. */
  async #confirmed(session: Session, refreshToken: string): Promise<Session | undefined> {
    const id = `${session.id}/${session.askAgainMs}`;
    const own = this.#ownBoard.post({ id });
    const result = own.isGranted
      ? await this.#agreedResult(id, session, refreshToken)
      : (own.result ?? (await this.#awaitedResult(id, async (note) => this.#ownBoard.post(note))));
    if (result === undefined) return this.#unconfirmed(session);
    return (await this.#cookies.unseal<{ session?: Session }>(REFRESH_RESULT, result, this.#nowMs()))?.session;
  }

  /**
   * Runs in one request for each process: refreshes or waits, as the shared board decides, and posts the result to the process's own board.
   */
  async #agreedResult(id: string, session: Session, refreshToken: string): Promise<string> {
    const { postRefresh = async () => undefined } = this.#options;
    const seal = (next: Session | undefined): Promise<string> => this.#cookies.seal(REFRESH_RESULT, { session: next }, session.endMs);
    const shared = await postRefresh({ id });
    const isOurs = shared?.isGranted ?? true;
    const result = isOurs
      ? await seal(await this.#refreshed(session, refreshToken))
      : (shared?.result ?? (await this.#awaitedResult(id, postRefresh)) ?? (await seal(this.#unconfirmed(session))));
    this.#ownBoard.post({ id, result });
    // The answer need not wait for a board that is slow.
    if (isOurs) postRefresh({ id, result }).catch(() => undefined);
    return result;
  }

  /**
   * Polls for another request's result. It never refreshes itself, even if the board was lost meanwhile, because the other request is using
   * the refresh token. Undefined: no result came in time.
   */
  async #awaitedResult(id: string, post: PostRefresh): Promise<string | undefined> {
    const { clock } = this.#options;
    const endMs = clock.monotonicMs() + RESULT_WAIT_MS_MAX;
    while (clock.monotonicMs() < endMs) {
      await sleep(RESULT_POLL_MS);
      const result = (await post({ id }))?.result;
      if (result !== undefined) return result;
    }
    return undefined;
  }

  async #refreshed(before: Session, refreshToken: string): Promise<Session | undefined> {
    const later = (grant: Grant): Session | undefined => this.#unconfirmed({ ...before, ...grant, askAgainMs: this.#nowMs() + RETRY_MS });
    return await this.#provider.refresh(before, refreshToken).then(
      ({ grant, isConfirmed }) =>
        isConfirmed ? { ...before, ...grant, confirmedMs: this.#nowMs(), askAgainMs: this.#nowMs() + CONFIRM_MS } : later(grant),
      (error: SignInError) => (error.isRefused ? undefined : later(before)),
    );
  }

  #unconfirmed(session: Session): Session | undefined {
    return this.#nowMs() - session.confirmedMs > UNCONFIRMED_MS_MAX ? undefined : session;
  }

  /**
   * Builds the session cookie. If it is too large, drops first the groups that no rule names, then the ID token, then the refresh token.
   */
  async #cookieOf(whole: Session): Promise<string> {
    const named = this.#options.rules().map((rule) => ({ ...rule, who: rule.who.filter((one) => one.startsWith('group:')) }));
    const fewer = { ...whole, groups: whole.groups.filter((group) => rulesOf('', [group], named).length > 0) };
    // Without a refresh token, the issuer cannot end the session, so it is short.
    const unconfirmed = { refreshToken: undefined, endMs: Math.min(whole.endMs, whole.confirmedMs + UNCONFIRMED_MS_MAX) };
    const forms = [whole, fewer, { ...fewer, idToken: undefined }, { ...fewer, idToken: undefined, ...unconfirmed }];
    for (const form of forms) {
      const session = form.refreshToken === undefined ? { ...form, ...unconfirmed } : form;
      const sealed = await this.#cookies.seal(SESSION_COOKIE, session, session.endMs);
      if (sealed.length <= COOKIE_BYTES_MAX) return this.#cookies.header(SESSION_COOKIE, sealed);
    }
    throw new SignInError(`the ${fewer.groups.length} groups of ${whole.name} that rules name do not fit into a cookie: name fewer`, true);
  }

  #nowMs(): number {
    return this.#options.clock.nowMs();
  }
}

/** Each attempt has a cookie of its own, so that several tabs can sign in at the same time. */
function attemptCookie(state: string): string {
  return `millrace-sign-in-${state.slice(0, 8)}`;
}

function remember(known: Set<string>, id: string): void {
  const [oldest] = known.size >= REMEMBERED_MAX ? known : [];
  if (oldest !== undefined) known.delete(oldest);
  known.add(id);
}
