/** The addresses below /auth, where people sign in to the web page and out of it. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Caller } from '../../gateway/service/authorization/caller.ts';
import type { PostRefresh } from '../../gateway/service/authorization/refresh-board.ts';
import { systemClock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Access } from '../access/access.ts';
import type { SignInSettings, TokenSettings } from '../access/access-file.ts';
import { SignInError } from '../access/openid-provider.ts';
import { type Redirect, Sessions } from '../access/sessions.ts';
import { crossSiteProblem } from '../http/foreign-page.ts';
import { RequestError } from '../http/problem-document.ts';
import { sendForbidden, sendNotice } from './notice-page.ts';

const SIGN_IN = '/auth/sign-in';
const CALLBACK = '/auth/callback';
const SIGN_OUT = '/auth/sign-out';
const SIGNED_OUT = '/auth/signed-out';
/** Longest address that a person is led back to, characters. It is kept in a cookie. */
const NEXT_CHARACTERS_MAX = 1_000;
const AGAIN = { text: 'Sign in again', href: SIGN_IN };

interface Parts {
  readonly log: Logger | undefined;
  readonly postRefresh: PostRefresh | undefined;
}

const routes = new WeakMap<Access, { readonly settings: string; readonly routes: SignInRoutes }>();

/** Returns the routes for the present settings. They stay the same while only rules or passwords change. */
export function signInRoutes(access: Access, signIn: SignInSettings, tokens: TokenSettings, parts: Parts): SignInRoutes {
  const settings = JSON.stringify([signIn, tokens]);
  let known = routes.get(access);
  if (known?.settings !== settings) routes.set(access, (known = { settings, routes: new SignInRoutes(access, signIn, tokens, parts) }));
  return known.routes;
}

export class SignInRoutes {
  readonly #access: Access;
  readonly #url: string;
  readonly #log: Logger | undefined;
  readonly #sessions: Sessions;

  constructor(access: Access, signIn: SignInSettings, tokens: TokenSettings, { log, postRefresh }: Parts) {
    this.#access = access;
    this.#url = signIn.url;
    this.#log = log;
    const rules = () => [...access.settings.rules, ...(access.settings.taskRules ?? [])];
    this.#sessions = new Sessions({ signIn, tokens, clock: systemClock, postRefresh, rules });
  }

  /** Returns the person whose cookie a request has, and renews the cookie when it is time. */
  async callerOf(request: IncomingMessage, response: ServerResponse): Promise<Caller | undefined> {
    const { identity, cookies } = await this.#sessions.resume(request.headers.cookie);
    if (cookies.length > 0) response.setHeader('set-cookie', cookies);
    return identity && this.#access.callerNamed(identity.name, identity.groups, 'session');
  }

  /** Redirects a browser without a session to the sign-in at the public URL, because the cookies must be set for that origin. */
  leadToSignIn(response: ServerResponse, { pathname, search }: URL): void {
    redirect(response, { location: `${this.#url}${SIGN_IN}?${new URLSearchParams({ next: pathname + search }).toString()}`, cookies: [] });
  }

  /** Tells a person that no rule lets them in. They may want to use another account. */
  sendForbidden(response: ServerResponse, reason: string): void {
    sendForbidden(response, reason, { text: 'Sign out', post: SIGN_OUT });
  }

  /** Answers a request below /auth. Throws a RequestError for an unknown one. */
  async answer(request: IncomingMessage, response: ServerResponse, url: URL): Promise<void> {
    const route = `${request.method} ${url.pathname}`;
    const { cookie } = request.headers;
    try {
      if (route === `GET ${SIGN_IN}`) return redirect(response, await this.#sessions.begin(this.#url + CALLBACK, this.#nextOf(url)));
      if (route === `GET ${CALLBACK}`)
        return redirect(response, await this.#sessions.finish(new URL(this.#url + CALLBACK + url.search), cookie));
    } catch (error) {
      if (!(error instanceof SignInError)) throw error;
      this.#log?.warn({ reason: error.message }, 'a person could not sign in');
      return sendNotice(response, error.isRefused ? 403 : 503, { title: 'Signing in failed', text: error.message, action: AGAIN });
    }
    if (route === `POST ${SIGN_OUT}`) return await this.#signOut(request, response);
    if (route === `GET ${SIGNED_OUT}`) return sendNotice(response, 200, { title: 'You are signed out', text: '', action: AGAIN });
    throw new RequestError(404, 'NOT_FOUND', `there is no ${route}: use GET ${SIGN_IN} or POST ${SIGN_OUT}`);
  }

  async #signOut(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const foreign = request.headers.origin === this.#url ? undefined : crossSiteProblem(request);
    if (foreign !== undefined) throw new RequestError(403, 'FORBIDDEN', foreign);
    const ended = await this.#sessions.end(request.headers.cookie, this.#url + SIGNED_OUT);
    if (request.headers.accept?.includes('text/html')) return redirect(response, ended);
    // A script cannot follow a redirect to the issuer, so it gets the address.
    response.writeHead(200, { 'content-type': 'application/json', 'cache-control': 'no-store', 'set-cookie': [...ended.cookies] });
    response.end(JSON.stringify({ location: ended.location }));
  }

  /** Only addresses of the page: a link to sign in must not lead to another site. */
  #nextOf({ searchParams }: URL): string {
    const next = searchParams.get('next') ?? '/';
    const wanted = next.length <= NEXT_CHARACTERS_MAX && URL.canParse(next, this.#url) ? new URL(next, this.#url) : undefined;
    const isOurs = wanted?.origin === this.#url && !wanted.pathname.startsWith('/auth/') && wanted.href.length <= 2 * NEXT_CHARACTERS_MAX;
    return this.#url + (isOurs ? wanted.pathname + wanted.search : '/');
  }
}

function redirect(response: ServerResponse, { location, cookies }: Redirect): void {
  response.writeHead(303, { location, 'cache-control': 'no-store', 'referrer-policy': 'no-referrer', 'set-cookie': [...cookies] }).end();
}
