/**
 * Each SDK seals and stores fresh values, and each one reads those of all. `npm test -- clients` builds the programs, and runs this
 * with the names of their languages.
 *
 * A program gets a folder for keys and objects as its argument, and seals `iban` and `passport` for `customerId`. It answers each
 * line of its input with one line:
 *
 * - `write VARIABLES`: what the broker would get. `{ "$bytes": BASE64 }` stands for a binary value.
 * - `read VARIABLES`: what a handler would get, with binary values in Base64.
 * - `rotate SUBJECT`: the id of the new key.
 */
import { deepStrictEqual, ok } from 'node:assert';
import { execFileSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseJson, stringifyJson } from '@millrace/client/internal';
import { createCodec, folderKeys, folderStore } from '@millrace/codec';

type Peer = (lines: readonly string[]) => Promise<readonly string[]>;

const PROGRAM_MS_MAX = 120_000;
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;
/** Above the default threshold. */
const LARGE_BYTES = 270_000;
const SUBJECT = 'Zoë 😀';
const TEXT = 'é e\u0301 中 😀 👩‍👩‍👧 "\\ \0\n\u2028 <&>';

const top = fileURLToPath(new URL('../../..', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'millrace-pairs-'));
const keys = folderKeys(folder);
const codec = createCodec({
  offload: { store: folderStore(folder) },
  encrypt: { keys, variables: ['iban', 'passport'], subject: 'customerId' },
});

function program(file: string, ...flags: readonly string[]): Peer {
  return async (lines) => {
    const options = { cwd: top, input: `${lines.join('\n')}\n`, timeout: PROGRAM_MS_MAX, maxBuffer: OUTPUT_BYTES_MAX };
    return execFileSync(file, [...flags, folder], options)
      .toString()
      .trimEnd()
      .split('\n');
  };
}

function java(): Peer {
  const built = `${top}clients/java/client/target`;
  const classpath = `${built}/classes:${built}/test-classes:${readFileSync(`${built}/classpath`, 'utf8')}`;
  return program('java', '-XX:TieredStopAtLevel=1', '-cp', classpath, 'dev.millrace.CodecPeer');
}

/** A copy with each part changed for which `change` has another value. */
function replaced(value: unknown, change: (part: object) => unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => replaced(item, change));
  return change(value) ?? Object.fromEntries(Object.entries(value).map(([name, part]) => [name, replaced(part, change)]));
}

const base64Of = (part: object): string | undefined => (Buffer.isBuffer(part) ? part.toString('base64') : undefined);
const bytesOf = (part: object): Buffer | undefined => ('$bytes' in part ? Buffer.from(String(part.$bytes), 'base64') : undefined);

const typescript: Peer = async (lines) => {
  const answers: string[] = [];
  for (const line of lines) {
    const text = line.slice(line.indexOf(' ') + 1);
    if (line.startsWith('rotate')) answers.push((await keys.rotate(text)).id);
    else if (line.startsWith('read')) answers.push(stringifyJson(replaced(await codec.decode(parseJson(text) as object), base64Of)) ?? '');
    else answers.push(stringifyJson(await codec.encode(replaced(parseJson(text), bytesOf) as object)) ?? '');
  }
  return answers;
};

const peers: Readonly<Record<string, () => Peer>> = {
  typescript: () => typescript,
  go: () => program('.cache/clients/go/codec-peer'),
  java,
  python: () => program('.cache/clients/python/test/bin/python', 'clients/python/tests/codec_peer.py'),
  rust: () => program('.cache/clients/rust/codec-peer'),
};

/** Variables, and the envelopes that the broker must get for them. */
function sample(isLarge: boolean, key: string): { readonly variables: object; readonly envelopes: object } {
  const bytes = (length: number) => ({ $bytes: randomBytes(length).toString('base64') });
  const mixed = () => ({
    [TEXT]: TEXT + randomUUID(),
    numbers: [0, -1, 0.1, 1.5e-7, 1e300, Math.random(), 2 ** 53 - 1, 2n ** 63n - 1n, -(2n ** 63n)],
    empty: [false, null, '', [], {}, bytes(0)],
    nested: [[{ bytes: bytes(17) }]],
    lookalike: { 'millrace:codec': { v: 1, type: 'bytes', data: 'AQI=' } },
    'millrace:codec~': 1,
  });
  const [filler, stored] = isLarge ? ['😀'.repeat(LARGE_BYTES / 4), ' stored'] : ['', ''];
  const variables = {
    customerId: SUBJECT,
    iban: { ...mixed(), filler, partner: { customerId: 17, iban: mixed() } },
    passport: bytes(isLarge ? LARGE_BYTES : 100),
    scan: bytes(isLarge ? LARGE_BYTES : 100),
    report: { ...mixed(), filler, people: [{ iban: false }] },
  };
  const sealed = `${SUBJECT} ${key}${stored}`;
  return {
    variables,
    envelopes: { iban: `json ${sealed}`, passport: `bytes ${sealed}`, scan: `bytes${stored}`, ...(isLarge && { report: 'json stored' }) },
  };
}

function envelopesOf(wire: string): object {
  const variables = Object.entries(JSON.parse(wire) as Record<string, { 'millrace:codec'?: Record<string, string> }>);
  return Object.fromEntries(
    variables.flatMap(([name, { 'millrace:codec': fields }]) =>
      fields ? [[name, [fields['type'], fields['subject'], fields['key'], fields['object'] && 'stored'].filter(Boolean).join(' ')]] : [],
    ),
  );
}

/** It rotates the key between its values, and so do the writers after it. */
async function write(writer: string, peer: Peer, key: number) {
  const samples = [sample(false, `${key}`), sample(true, `${key + 1}`)];
  const [small, large] = samples.map(({ variables }) => `write ${stringifyJson(variables)}`);
  const [first = '', rotated, second = ''] = await peer([small ?? '', `rotate ${SUBJECT}`, large ?? '']);
  const wires = [first, second];
  deepStrictEqual([writer, rotated, wires.map(envelopesOf)], [writer, `${key + 1}`, samples.map(({ envelopes }) => envelopes)]);
  return samples.map(({ variables }, at) => ({ writer, wire: wires[at] ?? '', value: replaced(variables, bytesOf) }));
}

try {
  const languages = ['typescript', ...process.argv.slice(2)].map((language) => {
    const peer = peers[language]?.();
    ok(peer, `Expected a program for ${language} in test/conformance/languages/codec-pairs.ts`);
    return { language, peer };
  });
  const written: Awaited<ReturnType<typeof write>> = [];
  for (const [index, { language, peer }] of languages.entries()) written.push(...(await write(language, peer, index + 1)));
  // Base64 would hide a binary value that has become a text.
  for (const { writer, wire, value } of written)
    deepStrictEqual({ writer, value: await codec.decode(parseJson(wire) as object) }, { writer, value });
  for (const { language: reader, peer } of languages) {
    const answers = await peer(written.map(({ wire }) => `read ${wire}`));
    for (const [index, { writer, value }] of written.entries())
      deepStrictEqual({ writer, reader, value: parseJson(answers[index] ?? '') }, { writer, reader, value: replaced(value, base64Of) });
  }
  console.log(`${languages.length * (languages.length - 1)} pairs of a writer and a reader agree`);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
