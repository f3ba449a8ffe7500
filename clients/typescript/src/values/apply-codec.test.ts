/** A client with the codec of an earlier release. */
import { expect, onTestFinished, test } from 'vitest';
import { createClient } from '../client.ts';
import type { VariableCodec } from './codec.ts';

test('calls that the codec does not know send no variables', async () => {
  const codec: VariableCodec = { alsoFetched: [], wrapClient: (plain) => ({ ...plain }), openJob: () => expect.unreachable() };
  const client = createClient({ address: '127.0.0.1:1', env: {}, retry: false, codec });
  onTestFinished(() => client.close());
  const variables = { iban: 'secret' };
  await expect(client.api.enqueueJob({ type: 'pay', variables })).rejects.toThrow('upgrade @millrace/codec');
  await expect(client.with({}).runs.send({ job: 'pay', id: '1' }, 'go', variables)).rejects.toThrow('upgrade @millrace/codec');
});
