/** A secret that can occur by chance neither changes a result nor gets into one. */
import { expect, test } from 'vitest';
import { failedWith, localServer, workerFor } from './local-server.suite.ts';

const GOT = { resultExpression: '={got: body}' };
const inQuery = { queryParameters: { s: '{{secrets.S}}' } };

async function answering(body: unknown, env: Record<string, string>, status = 200) {
  return workerFor(await localServer((_, response) => response.writeHead(status).end(JSON.stringify(body))), { env });
}

test.each<[string, object]>([
  ['42', { amount: 1425, iban: 'XX10 0420 42', 42: 4.2 }],
  ['de', { code: 'DE', text: 'order de luxe' }],
  ['20240101', { id: 120240101, reference: 'A202401017' }],
  ['customer', { customer: 'Customer', customerId: 'customers' }],
  ['https://shop.example/api/v1/orders', { next: '/api/v1/orders?page=2' }],
])('the secret %s leaves %j as it is', async (secret, got) => {
  const run = await answering(got, { SECRET_S: secret });
  for (const variables of [inQuery, {}]) expect(await run(variables, GOT)).toEqual(expect.objectContaining({ variables: { got } }));
});

test('a value that equals a short secret is refused where the outcome depends on it', async () => {
  const body = { count: 42, price: 3 };
  const run = await answering(body, { SECRET_S: '42' });
  for (const headers of [
    { resultVariable: 'r' },
    { resultExpression: '={total: body.count * body.price}' },
    { errorExpression: '=if body.count > 10 then bpmnError("MANY") else null' },
  ])
    expect(await run(inQuery, headers)).toMatchObject(failedWith('SECRET_IN_RESPONSE', 0));
  expect(await run(inQuery, { resultExpression: '={price: body.price}' })).toMatchObject({ variables: { price: 3 } });
  const open = await answering(body, { SECRET_S: '42', MILLRACE_PUBLIC_SECRETS: 'OTHER, S' });
  expect(await open(inQuery, GOT)).toMatchObject({ variables: { got: body } });
});

test('a short password inside a text gets into neither a result nor an error', async () => {
  const authentication = { type: 'basic', username: 'ada', password: '{{secrets.S}}' };
  const [body, env] = [{ note: 'wrong: tulip', other: 'tulips' }, { SECRET_S: 'tulip' }];
  expect(await (await answering(body, env))({ authentication }, GOT)).toMatchObject(failedWith('SECRET_IN_RESPONSE', 0));
  expect(await (await answering(body, env, 401))({ authentication }, GOT)).toMatchObject({
    variables: { error: { code: '401', variables: { response: { body: { note: 'wrong: [redacted]', other: 'tulips' } } } } },
  });
});
