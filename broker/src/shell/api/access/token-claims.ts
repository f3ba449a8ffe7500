/** Reads name and groups from the claims of a token, in the shapes that issuers give them. */
import type { Problem } from '../../../core/protocol/problem.ts';
import type { TokenSettings } from './access-file.ts';

export type Claims = Readonly<Record<string, unknown>>;

/** Who a token is about. */
export interface Identity {
  readonly name: string;
  readonly groups: readonly string[];
}

export const GOOGLE = 'https://accounts.google.com';

/** Where issuers put the id of a program: Keycloak, Cognito and RFC 9068; Auth0 and Entra ID 2; Entra ID 1; Okta. */
const CLIENT_CLAIMS = ['client_id', 'azp', 'appid', 'cid'];
/** Claims that only a person's token has. Its client id names the application that the person used, and must not become their name. */
const PERSON_CLAIMS = ['auth_time', 'amr', 'upn', 'uid', 'username', 'name', 'given_name', 'email'];
/** The prefix of the user names that Keycloak gives to programs. */
const SERVICE_ACCOUNT = 'service-account-';
/** Claims that are one text with blanks between the values (RFC 8693, section 4.2). */
const SCOPE_CLAIMS: ReadonlySet<string> = new Set(['scope', 'scp']);

/** Returns the identity, or which claim is missing. */
export function identityOf(claims: Claims, settings: Pick<TokenSettings, 'name' | 'clientId' | 'groups'>): Identity | Problem {
  const clientClaims = settings.clientId ?? (isPerson(claims) ? [] : CLIENT_CLAIMS);
  const name = [...settings.name, ...clientClaims].map((path) => textOf(claimAt(claims, path))).find((text) => text !== undefined);
  if (name === undefined) {
    const wanted = settings.name.map((path) => `'${path}'`).join(' or ');
    return { problem: `it has no claim ${wanted} with the name of the caller; its claims are ${Object.keys(claims).join(', ')}` };
  }
  // Anybody can register any address at Google, so it must be verified. Other issuers are not checked, because some, such as Keycloak, also
  // mark addresses that an administrator has entered as unverified.
  if (claims['iss'] === GOOGLE && name === claims['email'] && String(claims['email_verified']) === 'false')
    return { problem: `Google has not verified the address ${name}: verify it in that account` };
  return { name, groups: groupsOf(claims, settings.groups) };
}

/** The values of all these claims, each once. */
export function groupsOf(claims: Claims, paths: readonly string[]): readonly string[] {
  return [...new Set(paths.flatMap((path) => valuesOf(claimAt(claims, path), path)))];
}

function isPerson(claims: Claims): boolean {
  const user = claims['preferred_username'];
  if (typeof user === 'string') return !user.startsWith(SERVICE_ACCOUNT);
  if (PERSON_CLAIMS.some((name) => claims[name] !== undefined)) return true;
  // A session id or the scope `openid` indicates a person. Keycloak's programs may have them too, and are told by the claims below.
  const hasSignedIn = claims['sid'] !== undefined || groupsOf(claims, [...SCOPE_CLAIMS]).includes('openid');
  return hasSignedIn && claims['client_id'] !== claims['sub'] && claims['clientHost'] === undefined;
}

/** Follows a path such as `realm_access.roles`. Names can have dots themselves: `https://example.com/groups`. */
function claimAt(value: unknown, path: string): unknown {
  if (typeof value !== 'object' || value === null) return undefined;
  for (let end = path.length; end > 0; end = path.lastIndexOf('.', end - 1)) {
    const name = path.slice(0, end);
    if (!Object.hasOwn(value, name)) continue;
    const member = (value as Claims)[name];
    const found = end === path.length ? member : claimAt(member, path.slice(end + 1));
    if (found !== undefined) return found;
  }
  return undefined;
}

function textOf(value: unknown): string | undefined {
  if (typeof value === 'number') return String(value);
  return typeof value === 'string' && value !== '' ? value : undefined;
}

function valuesOf(value: unknown, path: string): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item) => textOf(item) ?? []);
  if (typeof value === 'string' && SCOPE_CLAIMS.has(path)) return value.split(' ').filter((scope) => scope !== '');
  // Zitadel sends roles as the names of an object's members. Objects under other names hold no groups.
  if (typeof value === 'object' && value !== null) return path.startsWith('urn:zitadel:') ? Object.keys(value) : [];
  return [textOf(value) ?? []].flat();
}
