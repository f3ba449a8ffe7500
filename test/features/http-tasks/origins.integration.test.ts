/** Only the model sets the inputs of an HTTP task and names its secrets. Data does neither. */
import '@millrace/broker/in-process';
import { httpJobType, httpTask } from '@millrace/http-tasks';
import { silentLogger } from '@millrace/worker';
import { createTestBroker } from '@millrace/worker/testing';
import { expect, onTestFinished, test } from 'vitest';
import { between, extended, file, tag } from '../../../broker/src/core/model/testing/bpmn-xml.ts';
import { localServer, type Seen } from '../../../packages/http-tasks/src/local-server.suite.ts';

const env = { SECRET_KEY: 'blue-heron-42', SECRET_BOUND: 'grey-plover-17' };
const KEY = '{{secrets.KEY}}';

interface Case {
  readonly inputs: Readonly<Record<string, string>>;
  readonly variables?: Record<string, unknown>;
  readonly type?: string;
  /** The URL is a variable of the process, and no input. */
  readonly inheritsUrl?: boolean;
}

/** Returns a function that runs one task. It resolves with the request, or with the message of the failure if none was sent. */
async function start(): Promise<(one: Case) => Promise<Seen | string | undefined>> {
  const broker = await createTestBroker({ timeout: '40s' });
  onTestFinished(broker.close);
  const [server, other] = [await localServer(), await localServer()];
  const handler = httpTask({ allowedHosts: [server.host, other.host], secretHosts: [`BOUND=${server.host}`], env });
  let ended = Promise.withResolvers<string | undefined>();
  const observed: typeof handler = async (job, context) => {
    const outcome = await handler(job, context);
    ended.resolve('message' in outcome ? outcome.message : undefined);
    return outcome;
  };
  const running = broker.worker({ log: silentLogger }).task(httpJobType, observed).task('custom', observed).run();
  onTestFinished(async () => void (await running.drain()));
  return async ({ inputs, variables = {}, type = httpJobType, inheritsUrl = false }) => {
    ended = Promise.withResolvers();
    const mappings = Object.entries({ ...(!inheritsUrl && { url: 'SERVER' }), ...inputs }).map(([target, source]) =>
      tag('zeebe:input', { source: source.replace('SERVER', server.url), target }),
    );
    const parts = extended(tag('zeebe:taskDefinition', { type }), tag('zeebe:ioMapping', {}, mappings.join('')));
    const content = file(between('x', tag('bpmn:serviceTask', { id: 'x' }, parts)));
    await broker.client.deploy({ name: 'a.bpmn', content });
    const count = server.seen.length;
    const processId = /process id="([^"]+)"/.exec(content)?.[1] ?? '';
    await broker.client.createInstance({
      processId,
      variables: { base: server.url, ...(inheritsUrl && { url: server.url }), ...variables },
    });
    const message = await ended.promise;
    return server.seen[count] ?? message;
  };
}

const post = (body: string, variables = {}): Case => ({ inputs: { method: 'POST', body }, variables });

test('a secret that the model writes is sent', { timeout: 120_000 }, async () => {
  const run = await start();
  const optional = Array.from({ length: 12 }, (_, at) => `(if p${at} = null then "" else "&p=" + p${at})`).join(' + ');
  for (const one of [
    post(`={key: "${KEY}", text: comment}`, { comment: 'Hello' }),
    post(`=[comment, {"${KEY}": 1}]`, { comment: 'Hello' }),
    post(`=comment + " ${KEY} " + comment`, { comment: 'Hello' }),
    post(`=if live then "${KEY}" else "none"`, { live: true }),
    post(`=if live then {a: "${KEY}"} else {b: comment}`, { live: true }),
    post('={own: {key: camunda.secrets.KEY}, copy: own.key}'),
    { inputs: { token: KEY, headers: '={Authorization: "Bearer " + token}' } },
    { inputs: { authentication: '=login', 'authentication.token': KEY }, variables: { login: { type: 'bearer' } } },
    { inputs: { url: `="SERVER/?k=${KEY}" + ${optional}` }, variables: { p3: 'x' } },
    { inputs: { 'headers.key': 'secrets.KEY' }, type: 'custom' },
  ])
    expect([one, JSON.stringify(await run(one))]).toEqual([one, expect.stringContaining(env.SECRET_KEY)]);
});

test('a secret that data names stops the task before the request', { timeout: 120_000 }, async () => {
  const run = await start();
  for (const one of [
    post('={text: comment}', { comment: `Thanks! ${KEY}` }),
    post('={text: comment}', { comment: 'see secrets.KEY' }),
    post(`={key: "${KEY}", text: comment}`, { comment: KEY }),
    post(`="${KEY} " + comment`, { comment: KEY }),
    post('=first + last', { first: '{{secr', last: 'ets.KEY}}' }),
    post('="{{secrets." + name + "}}"', { name: 'KEY' }),
    post(`=if live then "${KEY}" else comment`, { live: false, comment: KEY }),
    post(`=if live then {a: "${KEY}"} else form`, { live: false, form: { a: KEY } }),
    post(`=if live then {"${KEY}": 1} else form`, { live: false, form: { [KEY]: 1 } }),
    { inputs: { url: '="SERVER/?q=" + comment', 'headers.key': KEY }, variables: { comment: KEY } },
    { inputs: { queryParameters: '=form' }, variables: { form: { q: [KEY] } }, type: 'custom' },
    { inputs: { authentication: '={type: "bearer", token: token}' }, variables: { token: KEY } },
  ])
    expect([one, await run(one)]).toEqual([one, expect.stringMatching(/KEY in '\w+' can come from data: .* write \{\{secrets.KEY\}\}/)]);
  expect(await run(post('=comment', { comment: 'use {{ secrets.OTHER }}' }))).toMatchObject({ body: 'use {{ secrets.OTHER }}' });
});

test('data chooses the host only of a secret that is bound', { timeout: 120_000 }, async () => {
  const run = await start();
  const oauth = `={type: "oauth-client-credentials-flow", oauthTokenEndpoint: base, clientId: "shop", clientSecret: "${KEY}"}`;
  for (const inputs of [{ url: '=base + "/a"', 'headers.key': KEY }, { authentication: oauth }])
    expect(await run({ inputs })).toContain('add --secret-host KEY=HOST');
  const bound = await run({ inputs: { url: '=base', 'headers.key': '{{secrets.BOUND}}' } });
  expect(bound).toMatchObject({ headers: { key: env.SECRET_BOUND } });
});

test('a variable of the process is an input only if the task maps it', { timeout: 120_000 }, async () => {
  const run = await start();
  for (const type of [httpJobType, 'custom'])
    for (const [name, value] of Object.entries({ method: 'DELETE', headers: { cookie: 'a' }, body: 'a letter', queryParameters: { a: 1 } }))
      expect(await run({ inputs: name === 'body' ? { method: 'POST' } : {}, variables: { [name]: value }, type })).toContain(
        `add an input with the target '${name}', and the source =${name}`,
      );
  const inherited = { type: 'custom', inheritsUrl: true, inputs: { method: 'POST' } };
  expect(await run({ ...inherited, variables: { body: 'a letter' } })).toContain("add an input with the target 'body'");
  expect(await run(inherited)).toMatchObject({ method: 'POST' });
  const variables = { body: 'a letter' };
  expect(await run({ inputs: {}, variables })).toMatchObject({ method: 'GET', body: '' });
  expect(await run(post('=null', variables))).toMatchObject({ method: 'POST', body: '' });
  expect(await run(post('=body', variables))).toMatchObject(variables);
});
