/** The time for which senders wait, and a build without secrets. */
import { createHmac } from 'node:crypto';
import { github, hmac, slack, webhook } from '@millrace/webhook';
import { expect, onTestFinished, test, vi } from 'vitest';

const mac = (text: string, secret = 'secret'): string => createHmac('sha256', secret).update(text).digest('hex');

function signedRequest(): Request {
  const seconds = String(Math.floor(Date.now() / 1_000));
  const headers = {
    'x-slack-request-timestamp': seconds,
    'x-slack-signature': `v0=${mac(`v0:${seconds}:{}`)}`,
    'x-hub-signature-256': `sha256=${mac('{}')}`,
    'x-shopify-hmac-sha256': Buffer.from(mac('{}'), 'hex').toString('base64'),
  };
  return new Request('http://localhost/hook', { method: 'POST', body: '{}', headers });
}

test.each([
  ['Slack', slack('secret'), 3_000],
  ['Shopify', hmac('secret', 'X-Shopify-Hmac-Sha256', { encoding: 'base64' }), 5_000],
  ['GitHub', github('secret'), 10_000],
])('%s gets an answer before it gives up, and a slow event is still sent', async (_name, verify, waitMs) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const [errors, enqueue] = [[] as unknown[], vi.fn<() => Promise<object>>().mockResolvedValue({})];
  const slow = new Promise((resolve) => setTimeout(resolve, waitMs)).then(() => ({ job: 'event', id: 'a' }));
  const answer = webhook({ enqueue } as never, { verify, job: () => slow, onError: (error) => errors.push(error) })(signedRequest());
  await vi.advanceTimersByTimeAsync(waitMs - 1);
  const { status, headers } = await answer;
  expect([status, headers.get('retry-after'), errors]).toMatchObject([503, '5', [{ name: 'WebhookRefusal', status: 503 }]]);
  await vi.waitFor(() => expect(enqueue).toHaveBeenCalledOnce(), { timeout: 30_000 });
});

test('next build needs no secret, and nothing verifies without one', () => {
  vi.stubEnv('NEXT_PHASE', 'phase-production-build');
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const secret of [undefined, '']) expect(hmac(secret, 'x')(Buffer.from('{}'), new Headers({ x: mac('{}', '') }))).toBe(false);
});

test.each([
  ['', true],
  ['[object Object]', true],
  ['[]', false],
])('a wrong signature is blamed on a body parser only if the length has changed: %j', async (body, isBlamed) => {
  const headers = { 'x-hub-signature-256': `sha256=${mac('{}')}`, 'content-length': '2' };
  const receive = webhook({} as never, { verify: github('secret'), job: () => undefined, onError: () => undefined });
  const answer = await receive(new Request('http://localhost/hook', { method: 'POST', body, headers }));
  expect([answer.status, (await answer.text()).includes('body parser')]).toEqual([401, isBlamed]);
});
