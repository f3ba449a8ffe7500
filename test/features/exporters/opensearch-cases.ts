/** What only a real OpenSearch can show. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect } from 'node:net';
import { createServer } from 'node:tls';
import { createExporter } from '../../../broker/src/shell/downstream/exporters/targets/opensearch.ts';
import { createCertificate } from '../../../broker/src/shell/platform/certificates.suite.ts';
import { type Cases, messages, withExporter } from './real-cases.ts';

const DAY_MS = 86_400_000;

export function opensearchCases(url: string, folder: string): Cases {
  const get = async <T>(path: string): Promise<T> => (await (await fetch(url + path)).json()) as T;
  const store = (options: Record<string, string>, batch = messages(['{}'])): Promise<unknown> =>
    withExporter(createExporter, { url, ...options }, (exporter) => exporter.export(batch));
  return {
    async 'a name twice is stored, and what cannot be parsed is a dead letter'() {
      const index = '/odd_message_test_1970-01-01';
      const body = JSON.stringify({ mappings: { properties: { 'value.variables.n': { type: 'long' } } } });
      await fetch(url + index, { method: 'PUT', body, headers: { 'content-type': 'application/json' } });
      const batch = messages(['{"id":1,"id":2}', '{"n":"text"}', '{}']);
      await store({ prefix: 'odd' }, batch);
      const found = await get<{ _source: { value: { variables: object } } }>(`${index}/_doc/1-1?routing=1`);
      assert.deepEqual(found._source.value.variables, { id: 2 });
      assert.deepEqual(
        batch.deadLetters.map(({ record }) => record.id),
        ['1-2'],
      );
    },
    async 'retention, shards, and no missing replica on one node'() {
      for (const days of [40, 20, 0])
        await store({ prefix: 'kept', retention: '30d', shards: '2' }, messages(['{}'], 1, Date.now() - days * DAY_MS));
      const indexes = await get<readonly { pri: string; rep: string }[]>('/_cat/indices/kept_*?format=json');
      assert.deepEqual(
        indexes.map(({ pri, rep }) => `${pri}+${rep}`),
        ['2+0', '2+0'],
      );
    },
    async 'a private authority and a client certificate, at a proxy'() {
      const made = createCertificate(folder, 'opensearch');
      const files = { ca: made.authority, cert: made.certificate, key: made.key };
      const [ca, cert, key] = [files.ca, files.cert, files.key].map((path) => readFileSync(path));
      const proxy = createServer({ ca, cert, key, requestCert: true }, (near) => {
        const far = connect(Number(new URL(url).port), '127.0.0.1');
        for (const socket of [near, far]) socket.unref().on('error', () => undefined);
        near.pipe(far).pipe(near);
      });
      await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve).unref());
      const options = { url: `https://127.0.0.1:${(proxy.address() as AddressInfo).port}`, prefix: 'secure' };
      await assert.rejects(store(options), /certificate.*option 'ca'/);
      await store({ ...options, ...files });
      proxy.close();
    },
  };
}
