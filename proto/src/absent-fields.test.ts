/** A program does not know the fields that were added after it was written, so each encoder must do without any of them. */
import { readdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { encodeMessage } from './fast-writer.ts';
import { DeployResourceResponse, type MessageFns } from './gen/gateway/gateway.ts';

const folder = new URL('gen/', import.meta.url);
const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));

it.each(files)('the encoders of %s take absent fields as their defaults', async (file) => {
  const exported: Record<string, MessageFns<object>> = await import(new URL(file, folder).href);
  const codecs = Object.entries(exported).filter(([, codec]) => typeof codec.encode === 'function');
  // buf.gen.yaml excludes all types of the options.
  expect(codecs.length === 0, 'has no encoders').toBe(file.endsWith('options.ts'));
  for (const [name, codec] of codecs) {
    const decoded = [codec.encode({}).finish(), encodeMessage(codec, {})].map((bytes) => codec.decode(bytes));
    expect({ name, decoded }).toEqual({ name, decoded: [codec.create(), codec.create()] });
  }
});

it('compiles and encodes a message without a newer list', () => {
  const message = { key: 7n, deployments: [], tenantId: 'shop' };
  expect(DeployResourceResponse.decode(DeployResourceResponse.encode(message).finish())).toEqual({ ...message, warnings: [] });
});
