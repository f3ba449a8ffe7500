/** Checks the signatures of webhooks, over the bytes as they arrived. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { type Duration, MillraceError, parseDuration } from '@millrace/client';
import { checkNames } from '@millrace/client/internal';
import { withSender } from './senders.ts';

/** Returns true if the sender is who it claims to be. Any other result refuses the request. */
export type Verify = (body: Uint8Array, headers: Headers) => boolean | Promise<boolean>;

/** One secret, or several during a rotation. An empty one is refused, and so is undefined, as from a variable that is not set. */
export type Secrets = string | undefined | readonly (string | undefined)[];

export interface ToleranceOptions {
  /** How far the signed time may be from the clock of this machine, in both directions. Default: '5m'. */
  readonly tolerance?: Duration | undefined;
}

export interface HmacOptions extends ToleranceOptions {
  /** Default: 'sha256'. */
  readonly algorithm?: 'sha1' | 'sha256' | 'sha512' | undefined;
  /** Default: 'hex'. */
  readonly encoding?: 'hex' | 'base64' | undefined;
  /** What stands before the signature in the header, such as 'sha256='. Default: nothing. */
  readonly prefix?: string | undefined;
  /** A header with seconds since 1970. The signature is then over `<seconds>.<body>`. Default: only the body is signed. */
  readonly timestampHeader?: string | undefined;
}

const TOLERANCE_DEFAULT = '5m';
const GITHUB_BYTES_MAX = 25 * 1024 * 1024;
const WAIT_MS = { slack: 3_000, shopify: 5_000, github: 10_000 };
const BASE64 = /^[A-Za-z0-9+/]{2,}={0,2}$/;

/** An HMAC of the body in a header. Throws MillraceError INVALID_ARGUMENT for an empty secret or a wrong option. */
export function hmac(secrets: Secrets, header: string, options: HmacOptions = {}): Verify {
  checkNames('options of hmac', options, { algorithm: true, encoding: true, prefix: true, timestampHeader: true, tolerance: true });
  const { algorithm = 'sha256', encoding = 'hex', prefix = '', timestampHeader } = options;
  if (typeof header !== 'string' || header === '') throw invalid('Expected the name of the header that has the signature');
  if (!['sha1', 'sha256', 'sha512'].includes(algorithm) || !['hex', 'base64'].includes(encoding))
    throw invalid(`Expected sha1, sha256 or sha512, in hex or base64, but got ${algorithm} in ${encoding}`);
  if (timestampHeader === undefined && options.tolerance !== undefined)
    throw invalid('Expected a timestampHeader with the tolerance, because no time is checked without one');
  const matches = matcher(listOf(secrets), algorithm, encoding);
  const isFresh = freshness(options.tolerance);
  const sender = header.toLowerCase() === 'x-shopify-hmac-sha256' ? { waitMs: WAIT_MS.shopify } : {};
  return withSender<Verify>(sender, (body, headers) => {
    const given = withPrefix([headers.get(header) ?? ''], prefix);
    if (timestampHeader === undefined) return matches('', body, given);
    const seconds = headers.get(timestampHeader) ?? '';
    return isFresh(seconds) && matches(`${seconds}.`, body, given);
  });
}

/** GitHub's header `X-Hub-Signature-256`. It signs neither a time nor the other headers. Throws as {@link hmac} does. */
export function github(secrets: Secrets): Verify {
  return withSender(
    { bodyBytesMax: GITHUB_BYTES_MAX, waitMs: WAIT_MS.github },
    hmac(secrets, 'x-hub-signature-256', { prefix: 'sha256=' }),
  );
}

/** Stripe's header `Stripe-Signature`, with the scheme v1. Throws as {@link hmac} does. */
export function stripe(secrets: Secrets, options: ToleranceOptions = {}): Verify {
  checkNames('options of stripe', options, { tolerance: true });
  const matches = matcher(listOf(secrets), 'sha256', 'hex');
  const isFresh = freshness(options.tolerance);
  return (body, headers) => {
    const parts = (headers.get('stripe-signature') ?? '').split(',').map((part) => part.trim());
    const [seconds = ''] = withPrefix(parts, 't=');
    return isFresh(seconds) && matches(`${seconds}.`, body, withPrefix(parts, 'v1='));
  };
}

/** Slack's header `X-Slack-Signature`, with the scheme v0. Throws as {@link hmac} does. */
export function slack(secrets: Secrets, options: ToleranceOptions = {}): Verify {
  checkNames('options of slack', options, { tolerance: true });
  const matches = matcher(listOf(secrets), 'sha256', 'hex');
  const isFresh = freshness(options.tolerance);
  return withSender<Verify>({ needsEmpty200: true, waitMs: WAIT_MS.slack }, (body, headers) => {
    const seconds = headers.get('x-slack-request-timestamp') ?? '';
    return isFresh(seconds) && matches(`v0:${seconds}:`, body, withPrefix([headers.get('x-slack-signature') ?? ''], 'v0='));
  });
}

/**
 * The symmetric scheme v1 of Standard Webhooks, also with the headers `svix-*`. A secret is base64, with or without `whsec_`. Throws
 * as {@link hmac} does.
 */
export function standardWebhooks(secrets: Secrets, options: ToleranceOptions = {}): Verify {
  checkNames('options of standardWebhooks', options, { tolerance: true });
  const encoded = listOf(secrets).map((secret) => secret.trim().replace(/^whsec_/, ''));
  if (!encoded.every((secret) => BASE64.test(secret))) throw invalid('Expected a secret in base64, with or without whsec_ before it');
  const keys = encoded.map((secret) => Buffer.from(secret, 'base64'));
  const matches = matcher(keys, 'sha256', 'base64');
  const isFresh = freshness(options.tolerance);
  return (body, headers) => {
    const header = (name: string): string => headers.get(`webhook-${name}`) ?? headers.get(`svix-${name}`) ?? '';
    const [id, seconds, given] = [header('id'), header('timestamp'), withPrefix(header('signature').split(' '), 'v1,')];
    // A program may read the event's id from `webhook-id` or `svix-id`, so both must equal the signed id.
    return id !== '' && (headers.get('svix-id') ?? id) === id && isFresh(seconds) && matches(`${id}.${seconds}.`, body, given);
  };
}

export function invalid(reason: string): MillraceError {
  return new MillraceError('INVALID_ARGUMENT', reason, { details: { reason, notWritten: true } });
}

/** A secret from a file often ends with a line feed, which the sender's does not have. So it counts with and without. */
function listOf(secrets: Secrets): readonly string[] {
  const all = [secrets].flat();
  if (all.length > 0 && all.every((secret): secret is string => typeof secret === 'string' && secret.trim() !== ''))
    return [...new Set(all.flatMap((secret) => [secret, secret.trim()]))];
  // `next build` loads each route, often without the secrets. No signature matches an empty list.
  if (process.env['NEXT_PHASE'] === 'phase-production-build') return [];
  throw invalid('Expected a secret that is not empty, because everybody could sign with that: is its environment variable set?');
}

function withPrefix(parts: readonly string[], prefix: string): readonly string[] {
  return parts.filter((part) => part.startsWith(prefix)).map((part) => part.slice(prefix.length));
}

function freshness(tolerance: Duration = TOLERANCE_DEFAULT): (seconds: string) => boolean {
  const toleranceMs = parseDuration(tolerance);
  // Libraries of senders take seconds here, and 300 would mean 0.3 s.
  if (toleranceMs < 1_000) throw invalid(`Expected a tolerance of at least a second, such as '5m', but got ${toleranceMs} ms`);
  return (seconds) => /^\d{1,12}$/.test(seconds) && Math.abs(Date.now() - Number(seconds) * 1_000) <= toleranceMs;
}

/** Compares the encoded forms, because Node's decoders skip what they cannot read. The body is hashed once for each key. */
function matcher(keys: readonly (string | Buffer)[], algorithm: string, encoding: 'hex' | 'base64') {
  return (head: string, body: Uint8Array, signatures: readonly string[]): boolean => {
    const given = signatures.map((signature) => Buffer.from(encoding === 'hex' ? signature.toLowerCase() : signature));
    return keys.some((key) => {
      const expected = Buffer.from(createHmac(algorithm, key).update(head).update(body).digest(encoding));
      return given.some((signature) => signature.length === expected.length && timingSafeEqual(signature, expected));
    });
  };
}
