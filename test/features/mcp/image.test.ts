/** The image has `millrace mcp` and `millrace worker --http`. A package that it does not name would be asked of the registry. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

test.each(['packages/mcp', 'packages/http-tasks', 'workers'])('the image installs %s and our packages that it needs', (folder) => {
  const { name, dependencies } = JSON.parse(read(`${folder}/package.json`)) as { name: string; dependencies: object };
  const installed = [...read('Dockerfile').matchAll(/packages\/millrace-([\w-]+)-\*\.tgz/g)].map(([, one]) => `@millrace/${one}`);
  expect(installed).toEqual(expect.arrayContaining([name, ...Object.keys(dependencies).filter((one) => one.startsWith('@millrace/'))]));
});
