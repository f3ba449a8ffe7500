/** The generator of typed calls, run by buf on changed copies of the contract. */
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { GENERATED } from '../../../tools/generator/text.ts';
import { outdatedCalls, typedCalls, writeCalls } from '../../../tools/generator/typed-calls.mjs';
import { root } from '../../../tools/support/run.mjs';

vi.setConfig({ testTimeout: 180_000 });

const LANGUAGES = readdirSync(join(root, 'clients')).filter((name) => existsSync(join(root, 'clients', name, 'README.md')));

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-generator-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** A copy of the contract with a new service, whose message `Trial` also has `field`. */
function contractWithTrial(field = ''): string {
  const folder = temporaryFolder();
  for (const part of ['buf.yaml', 'gateway', 'millrace']) cpSync(join(root, 'proto', part), join(folder, part), { recursive: true });
  const trial = readFileSync(new URL('trials.proto', import.meta.url), 'utf8');
  writeFileSync(join(folder, 'millrace/v1/trials.proto'), trial.replace('message Trial {', `$& ${field}`));
  return folder;
}

test('a new call appears in every client with its comments, and the check misses it in the committed ones', async () => {
  const files = await typedCalls(contractWithTrial());
  const having = (pattern: RegExp) =>
    LANGUAGES.filter((language) => [...files].some(([path, text]) => path.startsWith(`${language}/`) && pattern.test(text)));
  expect(LANGUAGES).toEqual(expect.arrayContaining(['go', 'java', 'python', 'rust', 'typescript']));
  expect(having(/\blist_?trials(\(|<|: \()/i)).toEqual(LANGUAGES);
  expect(having(/the trials of a kitchen/)).toEqual(LANGUAGES);
  expect(having(/\bbaking_?time\b/i)).toEqual(LANGUAGES);
  expect(having(/(?<!Default: )-273/)).toEqual(LANGUAGES);
  expect(having(/hide_?trial/i)).toEqual([]);
  expect(new Set(outdatedCalls(files).map((path) => path.split('/')[0]))).toEqual(new Set(LANGUAGES));
});

test.each([
  ['int64 rest_ms = 99;', 'Trial.rest_ms: mark it with (sdk).duration or (sdk).time'],
  ['string variables = 99;', 'Trial.variables: mark it with (sdk).variables'],
  ['string oven = 99 [(sdk).key = "oven"];', 'Trial.oven: (sdk).key does not fit its type'],
  ['Trial next = 99;', 'Trial contains itself'],
])('the field %s is refused', async (field, message) => {
  await expect(typedCalls(contractWithTrial(field))).rejects.toThrow(message);
});

test('generated files that are edited or no longer wanted are replaced, and others stay', () => {
  const folder = temporaryFolder();
  const content = `// ${GENERATED}\n`;
  for (const [name, text] of Object.entries({ edited: `${content}more`, old: content, own: 'by hand' }))
    writeFileSync(join(folder, name), text);
  const wanted = new Map(['edited', 'missing'].map((name) => [name, content]));
  expect(outdatedCalls(wanted, folder)).toEqual(['edited', 'missing', 'old']);
  writeCalls(wanted, folder);
  expect([readdirSync(folder), outdatedCalls(wanted, folder)]).toEqual([['edited', 'missing', 'own'], []]);
});
