/** Finds out who calls: by a password, a bearer token, or the certificate of the client. */

import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { type AccessRule, Caller, rulesOf } from '../../gateway/service/authorization/caller.ts';
import { CommandRates } from '../../gateway/service/authorization/command-rates.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { type Cancel, systemTimers, type Timers } from '../../platform/timers.ts';
import type { Credentials } from '../wire/calls.ts';
import type { AccessSettings } from './access-file.ts';
import { CLOCK_TOLERANCE_S, verifyToken } from './bearer-token.ts';
import { IssuerKeys } from './issuer-keys.ts';
import { isPassword, NO_HASH } from './password.ts';
import { EXPIRED, RIGHTS_CHANGED, SESSION_STREAM_MS } from './stream-expiry.ts';

/** How long a checked password or token is not checked again, ms. A token at most until it expires. */
const REMEMBERED_MS = 60_000;
/** Most callers that are remembered. */
const REMEMBERED_MAX = 10_000;
/** Most different credentials of a scheme that are checked at the same time. A password takes 50 ms of a core, a token less than 1 ms. */
const CHECKS_MAX = { basic: 32, bearer: 4_096 } as const;

type Scheme = keyof typeof CHECKS_MAX;

interface Remembered {
  readonly caller: Caller;
  readonly untilMs: number;
}

/** Who may connect, and what they may do. */
export class Access {
  readonly rates: CommandRates;
  readonly #clock: Clock;
  readonly #log: Logger | undefined;
  readonly #timers: Timers;
  readonly #remembered = new Map<string, Remembered>();
  readonly #byCertificate = new Map<string, Caller>();
  /** Checks that run, by the hash of the credentials. Calls with the same credentials share one. */
  readonly #checks = { basic: new Map<string, Promise<Caller | Refusal>>(), bearer: new Map<string, Promise<Caller | Refusal>>() };
  readonly #watched = new Set<{ readonly caller: Caller; readonly end: (refusal: Refusal) => void }>();
  /** When the streams of a caller with a token or a session must end, so that the caller is checked again. In ms since 1970. */
  readonly #streamEnds = new WeakMap<Caller, number>();
  #settings: AccessSettings;
  #keys: IssuerKeys | undefined;

  constructor(settings: AccessSettings, clock: Clock, log?: Logger, timers: Timers = systemTimers) {
    this.#settings = settings;
    this.#clock = clock;
    this.#log = log;
    this.#timers = timers;
    this.rates = new CommandRates(clock, () => this.#settings.rates);
    this.#keys = settings.tokens && new IssuerKeys(settings.tokens, clock, log);
  }

  /** The settings that are in use. */
  get settings(): AccessSettings {
    return this.#settings;
  }

  /** Fetches the keys of the issuer ahead of the first token, which may come while the issuer is down. It never rejects. */
  async fetchKeys(): Promise<void> {
    await this.#keys?.refresh();
  }

  /** Uses other settings from the next call on, and tells the open streams of callers whose rights they change. */
  replace(settings: AccessSettings): void {
    const before = this.#settings;
    const { tokens } = settings;
    this.#settings = settings;
    if (tokens?.issuer !== before.tokens?.issuer || tokens?.keys !== before.tokens?.keys)
      this.#keys = tokens && new IssuerKeys(tokens, this.#clock, this.#log);
    this.#remembered.clear();
    this.#byCertificate.clear();
    for (const { caller, end } of this.#watched) if (rightsOf(caller, before) !== rightsOf(caller, settings)) end(RIGHTS_CHANGED);
  }

  /**
   * Calls `end` when a stream of this caller must end: with `EXPIRED` when their token is not accepted any more or their session is
   * due for a check, and with `RIGHTS_CHANGED` when new settings change their rules or password.
   */
  watch(caller: Caller | undefined, end: (refusal: Refusal) => void): Cancel {
    if (caller === undefined) return () => undefined;
    const watched = { caller, end };
    this.#watched.add(watched);
    const endMs = this.#streamEnds.get(caller);
    const cancelExpiry = endMs === undefined ? undefined : this.#timers.schedule(endMs - this.#clock.nowMs(), () => end(EXPIRED));
    return () => {
      this.#watched.delete(watched);
      cancelExpiry?.();
    };
  }

  /** Returns the caller, synchronously if the credentials are cached. An `authorization` header takes precedence over a certificate. */
  identify({ authorization, certificateName }: Credentials): Caller | Refusal | Promise<Caller | Refusal> {
    if (authorization === undefined || authorization === '') {
      if (certificateName !== undefined) return this.#ofCertificate(certificateName);
      return refuse(
        status.UNAUTHENTICATED,
        'authentication is required: send a password or a token, or use a certificate. Millrace clients send the password or token of their environment only with MILLRACE_AUTH=basic or MILLRACE_AUTH=bearer',
      );
    }
    const id = createHash('sha256').update(authorization).digest('base64');
    const known = this.#remembered.get(id);
    if (known !== undefined && known.untilMs > this.#clock.nowMs()) return known.caller;
    const [given = '', value = ''] = authorization.trim().split(/\s+/);
    const scheme = given.toLowerCase();
    // The message does not quote the first word: without a scheme, that word is the secret itself.
    if (scheme !== 'basic' && scheme !== 'bearer')
      return refuse(status.UNAUTHENTICATED, "the header 'authorization' must begin with 'Basic ' or 'Bearer '");
    const checks = this.#checks[scheme];
    let check = checks.get(id);
    if (check !== undefined) return check;
    if (checks.size >= CHECKS_MAX[scheme])
      return refuse(status.RESOURCE_EXHAUSTED, 'too many passwords and tokens are checked at the moment; retry later');
    checks.set(id, (check = this.#check(id, scheme, value).finally(() => checks.delete(id))));
    return check;
  }

  /** Returns a caller who has proved their name. `groups` are those that the issuer names. */
  callerNamed(name: string, groups: readonly string[] = [], proof?: Caller['proof']): Caller {
    const all = new Set([...groups, ...listedGroupsOf(name, this.#settings)]);
    const caller = new Caller(name, [...all], this.#settings.rules, proof, this.rates);
    if (proof === 'session') this.#streamEnds.set(caller, this.#clock.nowMs() + SESSION_STREAM_MS);
    return caller;
  }

  /** Returns the rules that give a caller the permission `tasks`. */
  taskRulesOf({ name, groups }: Caller): readonly AccessRule[] {
    const { taskRules } = this.#settings;
    return taskRules === undefined ? [] : rulesOf(name, groups, taskRules);
  }

  #ofCertificate(name: string): Caller {
    const known = this.#byCertificate.get(name) ?? this.callerNamed(name);
    if (this.#byCertificate.size < REMEMBERED_MAX) this.#byCertificate.set(name, known);
    return known;
  }

  async #check(id: string, scheme: Scheme, value: string): Promise<Caller | Refusal> {
    const settings = this.#settings;
    const found = await (scheme === 'basic' ? this.#ofPassword(value) : this.#ofToken(value));
    if (settings !== this.#settings) return await this.#check(id, scheme, value);
    if (isProblem(found)) return found;
    const [oldest] = this.#remembered.size >= REMEMBERED_MAX ? this.#remembered.keys() : [];
    if (oldest !== undefined) this.#remembered.delete(oldest);
    this.#remembered.delete(id);
    this.#remembered.set(id, found);
    return found.caller;
  }

  async #ofPassword(value: string): Promise<Remembered | Refusal> {
    const bytes = Buffer.from(value, 'base64');
    // Python's requests sends ISO-8859-1, unless it is given bytes.
    if (!isUtf8(bytes)) return refuse(status.UNAUTHENTICATED, 'the name and the password are not valid UTF-8: encode them as UTF-8');
    const text = bytes.toString();
    const colon = text.indexOf(':');
    const name = text.slice(0, Math.max(colon, 0));
    const hash = Object.hasOwn(this.#settings.users, name) ? this.#settings.users[name] : undefined;
    const isRight = await isPassword(text.slice(colon + 1), hash ?? NO_HASH);
    if (!isRight || hash === undefined) return refuse(status.UNAUTHENTICATED, 'the name or the password is wrong');
    return { caller: this.callerNamed(name), untilMs: this.#clock.nowMs() + REMEMBERED_MS };
  }

  async #ofToken(token: string): Promise<Remembered | Refusal> {
    const { tokens } = this.#settings;
    if (tokens === undefined || this.#keys === undefined)
      return refuse(status.UNAUTHENTICATED, "the broker does not take the authorization 'Bearer': --access has no 'tokens'");
    const found = await verifyToken(token, tokens, this.#keys.keyOf, this.#clock.nowMs());
    if (isProblem(found)) return found;
    const caller = this.callerNamed(found.name, found.groups, 'token');
    this.#streamEnds.set(caller, found.expiresMs + CLOCK_TOLERANCE_S * 1000);
    return { caller, untilMs: Math.min(this.#clock.nowMs() + REMEMBERED_MS, found.expiresMs) };
  }
}

function listedGroupsOf(name: string, { groups = {} }: AccessSettings): readonly string[] {
  return Object.keys(groups).filter((group) => groups[group]?.includes(name));
}

/** A fingerprint of what the settings grant a caller, by which a reload finds the callers that it affects. */
function rightsOf({ name, groups, proof }: Caller, settings: AccessSettings): string {
  const { rules, users, tokens } = settings;
  const own = rulesOf(name, groups, rules).map(({ may, processes, tenants }) => [may, processes, tenants]);
  return JSON.stringify([own, listedGroupsOf(name, settings), proof === undefined ? users[name] : tokens]);
}
