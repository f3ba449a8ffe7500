/**
 * Puts the 560 compiled modules that a broker loads into a few files: opening and linking them takes almost half
 * of the processor time of its start. Packages of others stay outside. `broker/src/main.ts` uses the result.
 */
import { rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { rolldown } from 'rolldown';
import { root } from './run.mjs';

const dist = join(root, 'broker', 'dist');
const target = join(dist, 'start');

/** The programs of threads. A start waits for the first one. */
const threads = ['exporters/exporter-worker', 'read-model/questions/question-worker', 'read-model/copy/copy-worker'];

/** Modules find other files by their own place, which changes in a bundle. The programs of threads lie in the bundle, too. */
const ownPlace = {
  name: 'own-place',
  transform(code, id) {
    if (!code.includes('import.meta.url')) return null;
    const place = JSON.stringify(relative(target, id).replaceAll('\\', '/'));
    return code.replace(/(?<!threadFile\()import\.meta\.url/g, `new URL(${place}, import.meta.url).href`);
  },
};

/** V8 reads a file with one character beyond ASCII as two bytes for each character, which is slower. */
const asciiOnly = {
  name: 'ascii-only',
  generateBundle(_options, files) {
    const escaped = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
    for (const file of Object.values(files)) file.code = file.code.replace(/[\u0080-\uffff]/g, escaped);
  },
};

rmSync(target, { recursive: true, force: true });
const bundle = await rolldown({
  input: ['cli/program', ...threads].map((path) => join(dist, 'shell', `${path}.js`)),
  platform: 'node',
  external: (id) => /^[^./]/.test(id) && !/^[A-Z]:/.test(id) && !id.startsWith('@millrace/proto/'),
  // The generated code also makes a client of each service. The broker needs none, and so it does not load grpc-js.
  treeshake: { manualPureFunctions: ['makeGenericClientConstructor'], moduleSideEffects: (id) => id !== '@grpc/grpc-js' },
  plugins: [ownPlace, asciiOnly],
});
await bundle.write({ dir: target, format: 'esm', comments: false, entryFileNames: '[name].js', chunkFileNames: '[name]-[hash].js' });
await bundle.close();
