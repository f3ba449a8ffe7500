/** Bearer tokens as issuers send them, in bursts, and while the issuer is down. */

import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { status } from '../../../core/protocol/status.ts';
import { Caller } from '../../gateway/service/authorization/caller.ts';
import { operations } from '../../gateway/service/operations/operations.ts';
import { Access } from './access.ts';
import type { TokenSettings } from './access-file.ts';
import { MockIssuer } from './mock-issuer.suite.ts';

const HOUR_MS = 3_600_000;
const issuer = new MockIssuer();
const email = 'ada@example.test';
let aheadMs = 0;

beforeAll(() => issuer.start());
afterAll(() => issuer.stop());
beforeEach(() => {
  aheadMs = 0;
  issuer.isDown = false;
  issuer.requests.length = 0;
});

function accessWith(settings: Partial<TokenSettings> = {}): Access {
  const tokens = { issuer: issuer.url, audience: ['millrace', 'zeebe-api'], name: ['email'], groups: ['groups'], ...settings };
  const rules = [{ who: ['group:operators', 'payment-worker'], may: ['read'] }] as const;
  return new Access({ users: {}, tokens, rules }, { nowMs: () => Date.now() + aheadMs, monotonicMs: () => aheadMs });
}

/** Returns the name of the caller if they may read, else why not. */
async function outcome(access: Access, token: string): Promise<string> {
  const found = await access.identify({ authorization: `Bearer ${token}`, certificateName: undefined });
  const refusal = found instanceof Caller ? found.grant(operations.search).refusal : found;
  return refusal === undefined ? (found as Caller).name : `${refusal.code} ${refusal.problem}`;
}

test.each<[string, Partial<TokenSettings>, object]>([
  ['one group as a text', {}, { groups: 'operators' }],
  ['the path of a group', {}, { groups: ['/operators'] }],
  ['the second audience', {}, { groups: ['operators'], aud: ['account', 'zeebe-api'] }],
  ['nested roles', { groups: ['groups', 'realm_access.roles'] }, { realm_access: { roles: ['operators'] } }],
  ['dots in a nested name', { groups: ['resource_access.a.b.roles'] }, { resource_access: { 'a.b': { roles: ['operators'] } } }],
  ['a claim that is an address', { groups: ['https://example.test/groups'] }, { 'https://example.test/groups': ['operators'] }],
  ['scopes', { groups: ['scope'] }, { scope: 'openid operators' }],
])('a person with %s is known', async (_, settings, claims) => {
  expect(await outcome(accessWith(settings), await issuer.token({ email, ...claims }))).toBe(email);
});

test.each([
  ['Keycloak', { client_id: 'payment-worker', azp: 'payment-worker', preferred_username: 'service-account-payment-worker' }],
  ['Auth0', { azp: 'payment-worker', gty: 'client-credentials' }],
  ['Entra ID', { appid: 'payment-worker' }],
  ['Okta', { cid: 'payment-worker', scp: ['jobs'] }],
])('a program of %s is known by its client id', async (_, claims) => {
  expect(await outcome(accessWith(), await issuer.token(claims))).toBe('payment-worker');
});

test.each([
  ['a name like a group', { email: 'group:operators' }, /^7 .*has no groups/],
  ['a subgroup of the same name', { email, groups: ['/guests/operators'] }, /^7 .*groups in the token are \/guests\/operators/],
  ['a person who used the client of a program', { azp: 'payment-worker', preferred_username: 'eve' }, /^16 .*no claim 'email'/],
  ['the same without a profile', { client_id: 'payment-worker', scope: 'openid' }, /^16 .*no claim 'email'/],
  ['another audience', { email, aud: 'account' }, /^16 .*has account, and the broker wants millrace or zeebe-api/],
  ['another issuer', { email, iss: 'urn:other' }, /^16 .*'urn:other'/],
])('%s is refused with the cause', async (_, claims, expected) => {
  expect(await outcome(accessWith(), await issuer.token(claims))).toMatch(expected);
});

test('bursts of one token and of many are all taken, with one fetch of the keys', async () => {
  const tokens = await Promise.all(Array.from({ length: 50 }, (_, jti) => issuer.token({ email, groups: ['operators'], jti: `${jti}` })));
  const access = accessWith();
  const burst = [...Array.from({ length: 5_000 }, () => tokens[0] ?? ''), ...tokens];
  expect(new Set(await Promise.all(burst.map((token) => outcome(access, token))))).toEqual(new Set([email]));
  expect(issuer.requests.filter((path) => path === '/keys')).toHaveLength(1);
});

test('known keys outlast an outage of the issuer, for a day', async () => {
  const access = accessWith();
  const token = await issuer.token({ email, groups: ['operators'] }, '3d');
  await access.fetchKeys();
  issuer.isDown = true;
  aheadMs = HOUR_MS;
  expect(await outcome(access, token)).toBe(email);
  await access.fetchKeys();
  aheadMs = 24 * HOUR_MS;
  expect(await outcome(access, token)).toBe(email);
  await access.fetchKeys();
  aheadMs = 26 * HOUR_MS;
  expect(await outcome(access, token)).toMatch(`${status.UNAVAILABLE} tokens cannot be checked`);
  issuer.isDown = false;
  aheadMs += 10_000;
  expect(await outcome(access, token)).toBe(email);
});

test('a new key is taken at once, a withdrawn one no longer, and unknown keys do not flood the issuer', async () => {
  const access = accessWith();
  const claims = { email, groups: ['operators'] };
  const old = await issuer.token({ ...claims, jti: 'not seen yet' });
  expect(await outcome(access, await issuer.token(claims))).toBe(email);
  await issuer.rotateKey();
  expect(await outcome(access, await issuer.token(claims))).toBe(email);
  for (let tries = 0; tries < 5; tries++) expect(await outcome(access, old)).toMatch(/^16 the token is not valid/);
  expect(issuer.requests.filter((path) => path === '/keys')).toHaveLength(2);
});
