/**
 * Writes the TypeScript of the contract. What only proxies and brokers call goes into the broker's package, so that
 * users of the SDKs do not install it.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, posix, sep } from 'node:path';
import { parse } from 'yaml';
import { root, run } from '../support/run.mjs';

const contract = join(root, 'proto');
const internal = join(contract, 'millrace', 'fleet');
const internalTarget = join(root, 'broker', 'src', 'gen', 'proto');

const template = parse(readFileSync(join(contract, 'buf.gen.yaml'), 'utf8'));
const [plugin] = template.plugins;
const imports = [
  'Mgateway/gateway.proto=@millrace/proto/gateway',
  ...readdirSync(join(contract, 'millrace', 'v1')).map((file) => `Mmillrace/v1/${file}=@millrace/proto/v1/${file.replace('.proto', '')}`),
];
await generate({ out: join(contract, plugin.out) }, ['--exclude-path', internal]);
await generate({ out: internalTarget, opt: [...plugin.opt, 'emitImportedFiles=false', ...imports] }, ['--path', internal]);
// The generator's code does not meet the stricter compiler options of the broker. Its types are checked where they are used.
rewrite(internalTarget, (code) => `// @ts-nocheck\n${code}`);
rewrite(join(contract, plugin.out), (code, file) => withBoundedRequests(withCheckableExact(withLenientEncoders(code)), file));

/**
 * Lets encoders take an absent field as its default, because a program does not know the fields that were added after it was written.
 * The generator does so only with `useOptionals=all`, which would also make each field of a decoded message optional.
 * @param {string} code
 * @returns {string}
 */
function withLenientEncoders(code) {
  return code
    .replace(/if \((message\.\w+)(?=(?:\.length)? !== (?!undefined))/g, 'if ($1 !== undefined && $1')
    .replace(/for \(const v of message\.\w+/g, '$& ?? []')
    .replace(/^ {2}encode\(message: T,.*\n/m, (whole) => whole.replace(': T,', ': DeepPartial<T>,') + whole);
}

/**
 * TypeScript 7.1 refuses `I[K]` in the generator's type `Exact`, also in the declarations that users compile. Each index that it
 * accepts gives another type. Only a doc comment reaches the declarations, and it covers one line.
 * @param {string} code
 * @returns {string}
 */
function withCheckableExact(code) {
  return code
    .replace('export type Exact<P, I extends P>', '/** @ts-ignore */\ntype MemberOf<I, K> = I[K];\nexport type Exact<P, I>')
    .replace('Exact<P[K], I[K]>', 'Exact<P[K], MemberOf<I, K>>');
}

/**
 * Lets servers refuse a request with too many items before they have decoded all of them.
 * @param {string} code
 * @param {string} file its path in the folder of generated files
 * @returns {string}
 */
function withBoundedRequests(code, file) {
  const bounded = code.replace(/(requestDeserialize: [^>]+>\s+\w+\.decode)\(value\)/g, '$1(requestReader(value))');
  const reader = posix.join(...dirname(file).split(sep).fill('..'), '../request-reader.ts');
  return bounded === code ? code : bounded.replace(/^import /m, `import { requestReader } from "${reader}";\n$&`);
}

/**
 * @param {string} folder of generated files
 * @param {(code: string, file: string) => string} change
 */
function rewrite(folder, change) {
  for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts')))
    writeFileSync(join(folder, file), change(readFileSync(join(folder, file), 'utf8'), file));
}

/**
 * @param {object} changes of the plugin in buf.gen.yaml
 * @param {string[]} flags
 */
async function generate(changes, flags) {
  const changed = JSON.stringify({ ...template, plugins: [{ ...plugin, ...changes }] });
  const command = ['node', 'node_modules/@bufbuild/buf/bin/buf', 'generate', contract, '--template', changed, ...flags];
  const { code } = await run(command, { show: true });
  if (code !== 0) process.exit(1);
}
