/** What the vectors cannot show: stand-ins, the contents of objects, options, and the key store. */
import { readdirSync, readFileSync, rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { describe, expect, test } from 'vitest';
import { createCodec, folderKeys, load } from './index.ts';
import { IBAN, temporaryCodec } from './stores.suite.ts';

const LONG = 'x'.repeat(500);
const sent = (value: object): Record<string, unknown> => JSON.parse(JSON.stringify(value));

describe('a value that was not loaded', () => {
  test('is passed on without a download, and refuses every other use', async () => {
    const { codec, loaded } = temporaryCodec();
    const wire = sent(await codec.encode({ scan: { text: LONG } }));
    const job = codec.openJob(undefined);
    const { scan } = (await job.decode(wire)) as { scan: { text: string } };
    for (const use of [() => scan.text, () => ({ ...scan }), () => JSON.stringify(scan), () => 'text' in scan])
      expect(use).toThrow("The value of 'scan' is in the object store");
    expect(inspect(scan)).toContain('StoredValue');
    expect([sent(await job.encode({ a: [scan] })), loaded]).toEqual([{ a: [wire['scan']] }, []]);
    expect([await load(scan), await load(7), loaded.length]).toEqual([{ text: LONG }, 7, 1]);
  });

  test('is loaded inside a list or an object, as a multi-instance activity collects it', async () => {
    const { codec } = temporaryCodec();
    const { scan } = sent(await codec.encode({ scan: LONG }));
    const wire = { all: [scan, 1, { scan, none: null }], plain: [{ a: 1 }] };
    const { all, plain } = (await codec.openJob(undefined).decode(wire)) as typeof wire;
    expect(await load(all)).toEqual([LONG, 1, { scan: LONG, none: null }]);
    expect(await load(plain)).toBe(plain);
  });

  test('is loaded for a sealed name or a stored value, and no object has a secret or a reference', async () => {
    const { codec, objectFolder } = temporaryCodec();
    const job = codec.openJob(undefined);
    const { iban, scan } = (await job.decode(sent(await codec.encode({ customerId: 1, iban: IBAN + LONG, scan: LONG })))) as never;
    const wire = sent(await job.encode({ iban: scan, all: { copy: iban, LONG } }));
    expect(wire['iban']).toMatchObject({ 'millrace:codec': { subject: '1' } });
    expect(await codec.decode(wire)).toEqual({ iban: LONG, all: { copy: IBAN + LONG, LONG } });
    for (const id of readdirSync(objectFolder)) expect(readFileSync(join(objectFolder, id), 'latin1')).not.toMatch(/DE0212|sha256/);
  });
});

test('values are what JSON makes of them, and what it would lose is refused', async () => {
  const { codec } = temporaryCodec();
  const iban = { at: new Date(0), big: 2n ** 60n, ['__proto__']: { a: 1 }, bytes: new Uint8Array([1]) };
  expect(await codec.decode(sent(await codec.encode({ customerId: 1, iban })))).toEqual({
    customerId: 1,
    iban: { ...iban, at: new Date(0).toJSON(), bytes: Buffer.from([1]) },
  });
  const cycle: unknown[] = [];
  cycle.push(cycle);
  for (const value of [new Map([[1, 1]]), Promise.resolve(), Symbol('a'), [() => 1], cycle])
    await expect(codec.encode({ customerId: 1, iban: value })).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
});

test('a store that is not there is named', async () => {
  const { codec, folder } = temporaryCodec();
  for (const variables of [{ customerId: 1, iban: IBAN }, { LONG }])
    await expect(createCodec().decode(sent(await codec.encode(variables)))).rejects.toMatchObject({ failure: 'not-configured' });
  rmSync(folder, { recursive: true });
  for (const variables of [{ customerId: 1, iban: IBAN }, { LONG }])
    await expect(codec.encode(variables)).rejects.toMatchObject({ retryable: true, message: expect.stringContaining('Create or mount') });
});

test('options by which a value would stay in the clear are refused', () => {
  const keys = folderKeys('keys');
  for (const variables of [['customer.iban'], ['id'], 'iban' as never])
    expect(() => createCodec({ encrypt: { keys, variables, subject: 'id' } })).toThrow(/encrypt.variables|cannot be sealed/);
  expect(() => createCodec({ encrpyt: {} } as never)).toThrow('encrpyt');
});

describe('keys in a folder', () => {
  test('stores that race for the first key get the same', async () => {
    const { keyFolder } = temporaryCodec();
    const keys = await Promise.all(Array.from({ length: 8 }, () => folderKeys(keyFolder).current('../17')));
    expect(keys).toEqual(Array(8).fill(keys[0]));
    expect(readdirSync(keyFolder, { recursive: true })).toHaveLength(2);
  });

  test('a rotation, by a call or by age, leaves earlier values readable', async () => {
    const { codec, keys, keyFolder } = temporaryCodec();
    const before = sent(await codec.encode({ customerId: 1, iban: IBAN }));
    const aging = folderKeys(keyFolder, { rotateAfter: '90d' });
    expect([(await keys.rotate('1')).id, (await aging.current('1')).id]).toEqual(['2', '2']);
    utimesSync(join(keyFolder, readdirSync(keyFolder)[0] ?? '', '2.key'), 0, 0);
    expect([(await aging.current('1')).id, (await codec.decode(before))['iban']]).toEqual(['3', IBAN]);
    expect([await keys.delete('1'), await keys.delete('1')]).toEqual([3, 0]);
    await expect(codec.decode(before)).rejects.toMatchObject({ failure: 'key-deleted' });
  });

  test('no key survives or follows a deletion, whatever runs beside it', async () => {
    const { keys, keyFolder } = temporaryCodec();
    const ends = await Promise.allSettled(['a', 'b', 'c'].flatMap((one) => [keys.current(one), keys.delete(one), keys.rotate(one)]));
    for (const end of ends) if (end.status === 'rejected') expect(end.reason).toMatchObject({ failure: 'key-deleted' });
    for (const late of [() => keys.current('a'), () => keys.rotate('a')]) await expect(late()).rejects.toThrow('were deleted');
    expect(readdirSync(keyFolder).flatMap((name) => readdirSync(join(keyFolder, name)))).toEqual(Array(3).fill('deleted'));
  });
});
