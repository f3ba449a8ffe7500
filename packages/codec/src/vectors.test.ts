/** The test vectors that all SDKs share. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseJson } from '@millrace/client/internal';
import { expect, test } from 'vitest';
import { IBAN, temporaryCodec } from './stores.suite.ts';

type Case = Readonly<Record<'name' | 'wire' | 'value', string> & Partial<Record<'job' | 'shape' | 'failure', string>>>;
interface Vectors {
  readonly alias: string;
  readonly keys: readonly Readonly<Record<'id' | 'folder' | 'hex', string>>[];
  readonly deleted: readonly { readonly folder: string }[];
  readonly objects: Readonly<Record<string, string>>;
  readonly settings: { readonly threshold: number };
  readonly read: readonly Case[];
  readonly write: readonly Case[];
  readonly texts: readonly Readonly<Record<'value' | 'text' | 'redacted', string>>[];
}
const vectors = JSON.parse(readFileSync(new URL('../vectors.json', import.meta.url), 'utf8')) as Vectors;

function begin(texts = false) {
  const { codec, keyFolder, objectFolder } = temporaryCodec(vectors.settings.threshold, texts);
  for (const { folder } of [...vectors.keys, ...vectors.deleted]) mkdirSync(join(keyFolder, folder), { recursive: true });
  for (const { folder, id, hex } of vectors.keys) writeFileSync(join(keyFolder, folder, `${id}.key`), hex, 'hex');
  for (const { folder } of vectors.deleted) writeFileSync(join(keyFolder, folder, 'deleted'), '');
  for (const [id, content] of Object.entries(vectors.objects)) writeFileSync(join(objectFolder, id), content, 'base64');
  return codec;
}

function valueOf(text: string): object {
  if (!text.includes('$bytes')) return parseJson(text) as object;
  return JSON.parse(text, (_name, part: { $bytes?: string } | null) =>
    part?.$bytes === undefined ? part : Buffer.from(part.$bytes, 'hex'),
  );
}

function shapeOf(text: string): unknown {
  return JSON.parse(text, (_name, part: Record<string, Record<string, string> | undefined> | null) => {
    const fields = part?.['millrace:codec'];
    if (fields === undefined) return part;
    return `<${fields['type']}${fields['key'] ? ` sealed ${fields['subject']} ${fields['key']}` : ''}${fields['object'] ? ' stored' : ''}>`;
  });
}

test.each(vectors.read)('reads: $name', async ({ wire, value, failure }) => {
  const reading = begin().decode(parseJson(wire) as object);
  if (failure === undefined) expect(await reading).toEqual(valueOf(value));
  else await expect(reading).rejects.toMatchObject({ failure, retryable: false, message: expect.stringMatching(/^Variable 'a': /) });
});

test.each(vectors.write)('writes: $name', async ({ job = '{}', value, shape = '', failure }) => {
  const codec = begin();
  const ofJob = codec.openJob([]);
  await ofJob.decode(valueOf(job));
  const writing = ofJob.encode(valueOf(value));
  if (failure !== undefined) return expect(writing).rejects.toMatchObject({ failure });
  const wire = JSON.stringify(await writing);
  expect([shapeOf(wire), wire.includes(IBAN)]).toEqual([JSON.parse(shape), false]);
  expect(await codec.decode(parseJson(wire) as object)).toEqual(valueOf(value));
});

test.each(vectors.texts)('redacts: $text', async ({ value, text, redacted }) => {
  const codec = begin();
  const ofJob = codec.openJob([]);
  await ofJob.decode(await codec.encode({ customerId: 17, iban: value }));
  expect(ofJob.redact(text)).toBe(redacted);
});

test('a sealed name has the alias that the other SDKs give it', async () => {
  const job = begin(true).openJob([]);
  await job.decode({ customerId: 17 });
  const entries = await job.encodeEntries?.([{ kind: 'sleep', name: 'Zoë', occurrence: 1 }]);
  expect(entries?.map(({ name }) => name)).toEqual([vectors.alias, vectors.alias]);
});
