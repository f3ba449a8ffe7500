/** The check of the packages names files that users do not need. */
import { expect, it } from 'vitest';
import { strayFileProblems } from '../../tools/check/packed-kinds.mjs';

it.each([
  ['broker', 'dist/core/.tsbuildinfo'],
  ['broker', 'dist/sdks/java/client.jar'],
  ['workers', 'dist/run.heapsnapshot'],
  ['workers', 'src/recording.json'],
  ['workers', 'src/worker.test.ts'],
  ['workers', 'page/index.html'],
  ['packages/conformance', 'clients/go/worker'],
])('names %s/%s as stray, and no other file', (folder, path) => {
  const paths = ['package.json', 'src/index.ts', 'dist/index.js', 'dist/index.d.ts.map', path];
  expect(strayFileProblems({ folder, paths })).toEqual([expect.stringContaining(`${folder}/${path} is packed`)]);
});
