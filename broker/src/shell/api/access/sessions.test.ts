/** How long a session lasts, and what the issuer decides about it. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { type PostRefresh, RefreshBoard } from '../../gateway/service/authorization/refresh-board.ts';
import { CLIENT, MockIssuer } from './mock-issuer.suite.ts';
import { Sessions } from './sessions.ts';
import { GOOGLE, identityOf } from './token-claims.ts';

const MINUTE_MS = 60_000;
const URL_OF_PAGE = 'https://page.example.test';
const issuer = new MockIssuer();
const email = 'ada@example.test';
let aheadMs = 0;
let scopes = ['openid'];
const clock = { nowMs: () => Date.now() + aheadMs, monotonicMs: () => aheadMs };

beforeAll(() => issuer.start());
afterAll(() => issuer.stop());
beforeEach(() => {
  aheadMs = 0;
  scopes = ['openid'];
  Object.assign(issuer, { isDown: false, downPath: undefined, isGoogle: false, refreshesIdToken: true, reuses: 0 });
  issuer.literalClient = undefined;
  issuer.person = { id: { email, groups: ['operators'] } };
});

/** The sessions of one more broker. */
function broker(cookieSecret = 'x'.repeat(32), clientSecret: string = CLIENT.secret, postRefresh?: PostRefresh): Sessions {
  const client = { clientId: CLIENT.id, clientSecret };
  return new Sessions({
    signIn: { url: URL_OF_PAGE, isEncrypted: true, ...client, cookieSecret, scopes, secretFiles: [] },
    tokens: { issuer: issuer.url, audience: ['millrace'], name: ['email'], groups: ['groups', 'realm_access.roles'] },
    clock,
    postRefresh,
    rules: () => [{ who: ['*', 'group:operators'], may: ['read'] }],
  });
}

/** Returns the header `set-cookie` of a new session. Its first part is what the browser sends. */
async function signIn(): Promise<string> {
  const { location, cookies } = await broker().begin(`${URL_OF_PAGE}/auth/callback`, '/');
  return (await broker().finish(issuer.signIn(location), cookies[0])).cookies[0] ?? '';
}

test('the cookie is safe, and counts only on brokers with the same secret', async () => {
  const cookie = await signIn();
  expect(cookie).toMatch(/^__Host-millrace-session=[\w.-]+; Path=\/; HttpOnly; SameSite=Lax; Secure$/);
  expect((await broker().resume(cookie)).identity).toMatchObject({ name: email, groups: ['operators'] });
  expect((await broker('y'.repeat(32)).resume(cookie)).identity).toBeUndefined();
  expect((await broker().resume(cookie.replace(/\.[\w-]{8}(?=[\w-]{100})/, '.AAAAAAAA'))).identity).toBeUndefined();
});

test.each([
  ['the access token', { id: { email }, access: { realm_access: { roles: ['operators'] } } }],
  ['the user info', { userinfo: { email, groups: ['operators'] } }],
  ['a list that no cookie holds', { id: { email, groups: ['operators', ...Array.from({ length: 500 }, (_, n) => `department-${n}`)] } }],
])('groups are found in %s', async (_, person) => {
  issuer.person = person;
  expect((await broker().resume(await signIn())).identity).toMatchObject({ name: email, groups: ['operators'] });
});

test('the issuer is asked again after five minutes, once for a burst, and its new groups count', async () => {
  const [cookie, one] = [await signIn(), broker()];
  issuer.person = { id: { email, groups: ['guests'] } };
  aheadMs = 6 * MINUTE_MS;
  const resumed = await Promise.all([one.resume(cookie), one.resume(cookie), one.resume(cookie)]);
  expect(resumed.map(({ identity }) => identity?.groups)).toEqual([['guests'], ['guests'], ['guests']]);
  const renewed = resumed[0].cookies[0];
  expect(await broker().resume(renewed)).toMatchObject({ identity: { groups: ['guests'] }, cookies: [] });
  aheadMs = 13 * 60 * MINUTE_MS;
  expect((await broker().resume(renewed)).identity).toBeUndefined();
});

test('an issuer that does not decode Basic knows a secret with a hyphen, a dot and an underscore', async () => {
  issuer.literalClient = `${CLIENT.id}:GOCSPX-a_b.c`;
  const one = broker(undefined, 'GOCSPX-a_b.c');
  const { location, cookies } = await one.begin(`${URL_OF_PAGE}/auth/callback`, '/');
  const finished = await one.finish(issuer.signIn(location), cookies[0]);
  expect((await one.resume(finished.cookies[0])).identity?.name).toBe(email);
});

test('a session outlasts an outage of the issuer, for an hour', async () => {
  const cookie = await signIn();
  issuer.isDown = true;
  aheadMs = 50 * MINUTE_MS;
  const { identity, cookies } = await broker().resume(cookie);
  expect(identity?.name).toBe(email);
  aheadMs = 70 * MINUTE_MS;
  expect((await broker().resume(cookies[0])).identity).toBeUndefined();
});

test('a copy of the cookie ends with the sign-out: here at once, on other brokers at their next query', async () => {
  const [cookie, one] = [await signIn(), broker()];
  expect((await one.end(cookie, URL_OF_PAGE)).location).toMatch(/\/end_session\?.*id_token_hint=/);
  expect((await one.resume(cookie)).identity).toBeUndefined();
  aheadMs = 6 * MINUTE_MS;
  expect((await broker().resume(cookie)).identity).toBeUndefined();
});

test('a code counts only in the browser that asked for it, with the nonce that it sent', async () => {
  const begin = () => broker().begin(`${URL_OF_PAGE}/auth/callback`, '/');
  const [own, other] = [await begin(), await begin()];
  await expect(broker().finish(issuer.signIn(other.location), own.cookies[0])).rejects.toThrow('another browser');
  issuer.person = { id: { email, nonce: 'of another attempt' } };
  await expect(broker().finish(issuer.signIn(own.location), own.cookies[0])).rejects.toThrow('nonce');
});

test.each([true, false])('each refresh uses the token of the one before (with an ID token: %s)', async (refreshesIdToken) => {
  let cookie: string | undefined = await signIn();
  issuer.refreshesIdToken = refreshesIdToken;
  for (const minutes of [6, 12, 90]) {
    aheadMs = minutes * MINUTE_MS;
    const resumed = await broker().resume(cookie);
    expect(resumed.identity?.name).toBe(email);
    cookie = resumed.cookies[0];
  }
});

test('a new refresh token is kept when the user info cannot be had', async () => {
  issuer.person = { userinfo: { email, groups: ['operators'] } };
  const cookie = await signIn();
  issuer.downPath = '/userinfo';
  aheadMs = 6 * MINUTE_MS;
  const { cookies } = await broker().resume(cookie);
  issuer.downPath = undefined;
  aheadMs = 8 * MINUTE_MS;
  expect((await broker().resume(cookies[0])).identity?.name).toBe(email);
  expect(issuer.reuses).toBe(0);
});

test.each([
  ['cannot be reached', undefined],
  ['is a new, empty one', { isGranted: true }],
])("a broker that waits for another one's refresh goes on waiting when the board %s", async (_, meanwhile) => {
  const [cookie, board] = [await signIn(), new RefreshBoard(clock)];
  aheadMs = 6 * MINUTE_MS;
  const first = await broker(undefined, undefined, async (note) => board.post(note)).resume(cookie);
  const answers = [{ isGranted: false }, meanwhile, meanwhile];
  const waiting = broker(undefined, undefined, async (note) => (answers.length > 0 ? answers.shift() : board.post(note)));
  const resumed = await Promise.all([waiting.resume(cookie), waiting.resume(cookie)]);
  expect(resumed.map(({ identity }) => identity)).toEqual([first.identity, first.identity]);
  expect(issuer.reuses).toBe(0);
});

test('a broker that waits in vain stops by the clock, and sends no cookie with the used token', async () => {
  const cookie = await signIn();
  aheadMs = 6 * MINUTE_MS;
  let queries = 0;
  const waiting = broker(undefined, undefined, async () => {
    queries++;
    aheadMs += 2_000;
    return { isGranted: false };
  });
  expect(await waiting.resume(cookie)).toMatchObject({ identity: { name: email }, cookies: [] });
  expect(await waiting.resume(cookie)).toMatchObject({ identity: { name: email }, cookies: [] });
  expect(queries).toBe(11);
});

test.each([
  [['openid'], undefined],
  [['openid', 'offline_access'], email],
])('with Google and the scopes %j, the session after an hour is that of %s', async (asked, name) => {
  issuer.isGoogle = true;
  scopes = asked;
  const cookie = await signIn();
  expect((await broker().resume(cookie)).identity?.name).toBe(email);
  aheadMs = 70 * MINUTE_MS;
  expect((await broker().resume(cookie)).identity?.name).toBe(name);
});

test('other issuers get the scope offline_access', async () => {
  scopes = ['openid', 'offline_access'];
  const asked = new URL((await broker().begin(`${URL_OF_PAGE}/auth/callback`, '/')).location).searchParams;
  expect([asked.get('scope'), asked.get('prompt')]).toEqual(['openid offline_access', null]);
});

test('an address that Google has not verified is no name', () => {
  const of = (iss: string, isVerified: boolean) => identityOf({ iss, email, email_verified: isVerified }, { name: ['email'], groups: [] });
  expect(of(GOOGLE, false)).toEqual({ problem: expect.stringContaining('has not verified') });
  expect([of(GOOGLE, true), of(issuer.url, false)]).toMatchObject([{ name: email }, { name: email }]);
});
