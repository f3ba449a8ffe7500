/**
 * Puts the 560 compiled modules that a broker loads into a few files: opening and linking them takes almost half
 * of the processor time of its start. Packages of others stay outside. `broker/src/main.ts` uses the result.
 */
import { rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, relative } from 'node:path';
import { rolldown } from 'rolldown';
import { root } from '../support/run.mjs';
import { packageModules } from './bundle-packages.mjs';

const dist = join(root, 'broker', 'dist');
const target = join(dist, 'start');

/** The programs of threads. A start waits for the first one. */
const threads = [
  'shell/downstream/exporter-worker',
  'shell/downstream/read-model/queries/query-worker',
  'shell/downstream/read-model/copy/copy-worker',
];

/** Modules find other files by their own place, which changes in a bundle. The programs of threads lie in the bundle, too. */
const ownPlace = {
  name: 'own-place',
  transform(code, id) {
    if (!code.includes('import.meta.url') || id.startsWith(REQUIRED)) return null;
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

/**
 * Packages that each start loads. Node needs a third less time for them with `require`: for an `import`, it reads each file of
 * an ES module in several turns, and it searches the text of a CommonJS module for its exports.
 */
const required = new Set(['@bufbuild/protobuf/wire', '@exodus/bytes/encoding-browser.js', 'commander', 'msgpackr', 'pino']);
/**
 * The one file that the broker needs of a package; the others take 15 ms to load. The version is pinned, and the build fails
 * if the file lacks something.
 */
const ONLY_FILE = { '@bufbuild/protobuf/wire': 'binary-encoding.js', '@exodus/bytes/encoding-browser.js': 'fallback/encoding.api.js' };
const REQUIRED = '\0required:';
const byRequire = {
  name: 'by-require',
  resolveId: (id) => (required.has(id) ? REQUIRED + id : null),
  load(id) {
    if (!id.startsWith(REQUIRED)) return null;
    const name = id.slice(REQUIRED.length);
    const file = ONLY_FILE[name];
    const require = createRequire(join(dist, 'main.js'));
    const members = Object.keys(require(file === undefined ? name : join(require.resolve(name), '..', file)));
    return `import { createRequire } from 'node:module';
      import { join } from 'node:path';
      const load = createRequire(import.meta.url);
      export const { ${members.filter((member) => member !== 'default').join(', ')} } =
        load(${file === undefined ? `'${name}'` : `join(load.resolve('${name}'), '..', '${file}')`});`;
  },
};

/** These are bundles of their own, and are loaded when they are needed. */
const packagesApart = {
  name: 'packages-apart',
  resolveId(id, importer) {
    const path = id.startsWith('.') && packageModules.find((one) => join(importer, '..', id) === join(dist, `${one}.js`));
    return path ? { id: `../${path}.js`, external: true } : null;
  },
};

/** Bundles one program with all that it imports. Programs that shared modules would consist of many small files. */
async function bundleProgram(path, groups) {
  const bundle = await rolldown({
    input: join(dist, `${path}.js`),
    platform: 'node',
    external: (id) => /^[^./\0]/.test(id) && !/^[A-Z]:/.test(id) && !id.startsWith('@millrace/proto/') && !required.has(id),
    // The generated code also makes a client of each service. The broker needs none, and so it does not load grpc-js.
    treeshake: { manualPureFunctions: ['makeGenericClientConstructor'], moduleSideEffects: (id) => id !== '@grpc/grpc-js' },
    plugins: [byRequire, packagesApart, ownPlace, asciiOnly],
  });
  await bundle.write({
    dir: target,
    format: 'esm',
    comments: false,
    entryFileNames: '[name].js',
    chunkFileNames: '[name]-[hash].js',
    codeSplitting: { groups },
  });
  await bundle.close();
}

rmSync(target, { recursive: true, force: true });
// A thread gets no group: it awaits its modules at the top level, and these would wait for the file that it is in.
for (const thread of threads) await bundleProgram(thread, []);
// What each command loads is one file.
await bundleProgram('cli/program', [{ name: 'every-command', tags: ['$initial'] }]);
