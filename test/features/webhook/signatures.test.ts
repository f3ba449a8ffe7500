/** The schemes, with the examples that GitHub and Standard Webhooks publish. */
import { createHmac } from 'node:crypto';
import { github, hmac, slack, standardWebhooks, stripe, type Verify } from '@millrace/webhook';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

const NOW = 1_614_265_330;
beforeEach(() => void vi.setSystemTime(NOW * 1_000));
afterEach(() => void vi.useRealTimers());

const check = (verify: Verify, body: string | Buffer, headers: Record<string, string>) => verify(Buffer.from(body), new Headers(headers));
const sign = (text: string | Buffer, secret = 'new'): string => createHmac('sha256', secret).update(text).digest('hex');

test('GitHub', () => {
  const verify = github(['old', "It's a Secret to Everybody"]);
  const right = 'sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17';
  expect(check(verify, 'Hello, World!', { 'X-Hub-Signature-256': right })).toBe(true);
  expect(check(verify, 'Hello, World?', { 'X-Hub-Signature-256': right })).toBe(false);
  for (const wrong of ['', 'sha256=', right.slice(0, -2), `${right}zz`, right.slice(7), `${right.slice(0, -1)}é`])
    expect(check(verify, 'Hello, World!', { 'X-Hub-Signature-256': wrong })).toBe(false);
});

test('Standard Webhooks', () => {
  const verify = standardWebhooks('whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw');
  const [body, signature] = ['{"test": 2432232314}', 'g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE='];
  const headers = {
    'webhook-id': 'msg_p5jXN8AQM9LWM0D4loKWxJek',
    'webhook-timestamp': `${NOW}`,
    'webhook-signature': `v1,b2xk v1,${signature}`,
  };
  expect(check(verify, body, headers)).toBe(true);
  for (const change of [{ 'webhook-id': 'other' }, { 'webhook-timestamp': `${NOW + 1}` }, { 'webhook-signature': `v1a,${signature}` }])
    expect(check(verify, body, { ...headers, ...change })).toBe(false);
  const ofSvix = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.replace('webhook', 'svix'), value]));
  expect(check(verify, body, ofSvix)).toBe(true);
  // A program that takes the id from either header must get the signed one.
  expect(check(verify, body, { ...ofSvix, 'webhook-id': 'other' })).toBe(false);
  expect(check(verify, body, { ...headers, 'svix-id': 'other' })).toBe(false);
  expect(check(standardWebhooks('whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\n'), body, headers)).toBe(true);
  vi.setSystemTime((NOW + 301) * 1_000);
  expect(check(verify, body, headers)).toBe(false);
});

test('Stripe', () => {
  const at = (seconds: number, scheme = 'v1', verify = stripe(['old', 'new'])) =>
    check(verify, '{}', { 'stripe-signature': `t=${seconds},v1=${sign('other')},${scheme}=${sign(`${seconds}.{}`)}` });
  expect([-301, -300, 300, 301].map((offset) => at(NOW + offset))).toEqual([false, true, true, false]);
  expect([at(NOW, 'v0'), at(NOW, 'v1', stripe('old')), at(NOW - 500, 'v1', stripe('new', { tolerance: '10m' }))]).toEqual([
    false,
    false,
    true,
  ]);
});

test('Slack', () => {
  const at = (seconds: number, body = 'a=é') =>
    check(slack(['old', 'new']), body, {
      'x-slack-request-timestamp': `${seconds}`,
      'x-slack-signature': `v0=${sign(`v0:${seconds}:a=é`)}`,
    });
  expect([at(NOW), at(NOW, 'a=e'), at(NOW - 301)]).toEqual([true, false, false]);
});

test('a secret works with the line end of its file, and with a blank that the sender has too', () => {
  const headers = (secret: string) => ({ 'stripe-signature': `t=${NOW},v1=${sign(`${NOW}.{}`, secret)}` });
  expect([check(stripe('new\r\n'), '{}', headers('new')), check(stripe('new '), '{}', headers('new '))]).toEqual([true, true]);
});

test('an HMAC covers bytes that are no text, and a time if one is named', () => {
  const headers = { 'x-signature': sign(Buffer.from([0xff])) };
  expect([0xff, 0xfe].map((byte) => check(hmac('new', 'x-signature'), Buffer.from([byte]), headers))).toEqual([true, false]);
  const timed = hmac('new', 'x-signature', { timestampHeader: 'x-time' });
  const at = (seconds: number) => check(timed, '{}', { 'x-time': `${seconds}`, 'x-signature': sign(`${seconds}.{}`) });
  expect([at(NOW), at(NOW - 301)]).toEqual([true, false]);
});

test('empty secrets and useless tolerances are refused', () => {
  for (const scheme of [github, stripe, slack, standardWebhooks])
    for (const secrets of ['', ' ', undefined, [], ['c2VjcmV0', '']]) expect(() => scheme(secrets)).toThrow('not empty');
  for (const secret of ['whsec_', 'whsec_A', 'not base64!']) expect(() => standardWebhooks(secret)).toThrow('base64');
  expect(() => stripe('new', { tolerance: 300 })).toThrow('at least a second');
  expect(() => hmac('new', 'x', { tolerance: '1m' })).toThrow('timestampHeader');
});
