/** Tells a client that was refused with 401 how it can say who it is (RFC 9110, section 11.6.1). */
import type { IncomingMessage } from 'node:http';
import type { AccessSettings } from '../access/access-file.ts';

/** A browser then asks for a name and a password. */
const BASIC = 'Basic realm="Millrace", charset="UTF-8"';
const BEARER = 'Bearer realm="Millrace"';

/** Returns the values of the header `www-authenticate`. */
export function challenges({ headers }: IncomingMessage, { users, tokens, signIn }: AccessSettings): readonly string[] {
  if (tokens === undefined) return [BASIC];
  const bearer = /^bearer /i.test(headers.authorization ?? '') ? `${BEARER}, error="invalid_token"` : BEARER;
  // The page of a person whose session has ended must not make the browser ask for a password.
  const isPage =
    headers['sec-fetch-site'] !== undefined || headers['x-requested-with'] !== undefined || headers.accept === 'text/event-stream';
  return Object.keys(users).length === 0 || (signIn !== undefined && isPage) ? [bearer] : [BASIC, bearer];
}
