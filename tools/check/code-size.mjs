/** Measures minified code, so that comments, local names, types and the number of files cost nothing. */
import { isAbsolute } from 'node:path';
import { rolldown } from 'rolldown';

/** The part by which code may outgrow its accepted size. */
const ROOM = 1 / 5;

/**
 * The size of modules with all that they import, also on demand: `import()` saves nothing here.
 * @param {string[]} input absolute paths
 * @param {{ withDependencies?: boolean }} [options] whether other packages count
 * @returns {Promise<number>}
 */
export async function minifiedBytes(input, { withDependencies = false } = {}) {
  const bundle = await rolldown({
    input,
    platform: 'node',
    tsconfig: false,
    // Node loads a module whole, however little of it is used.
    treeshake: false,
    external: (id) => !withDependencies && !/^[.\0]/.test(id) && !isAbsolute(id),
    logLevel: 'silent',
  });
  try {
    const { output } = await bundle.generate({ format: 'esm', minify: true, comments: false });
    return output.reduce((sum, { code = '' }) => sum + Buffer.byteLength(code), 0);
  } finally {
    await bundle.close();
  }
}

/**
 * @param {number} acceptedKilobytes
 * @returns {number} the limit for code of that size
 */
export function bytesMaxOf(acceptedKilobytes) {
  return Math.round(acceptedKilobytes * 1_000 * (1 + ROOM));
}
