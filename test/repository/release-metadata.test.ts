/** The links of published packages. `npm run try -- release` builds and installs the packages. */
import { expect, it } from 'vitest';
import { repositoryAt, withAbsoluteLinks } from '../../tools/release/metadata.mjs';
import { version } from '../../tools/release/version.mjs';

const repository = repositoryAt('https://git.example/owner/millrace.git');

it('links of a README lead to the tag of the release, and its code stays', () => {
  const kept = '[a](#usage) [b](https://example.com) `get[T](key)`\n```go\nStep[int](ctx)\n```\n';
  expect(withAbsoluteLinks(`${kept}[\`c\`](../docs/README.md#guides)`, 'workers', repository)).toBe(
    `${kept}[\`c\`](https://git.example/owner/millrace/blob/v${version}/docs/README.md#guides)`,
  );
  expect(() => withAbsoluteLinks('[a](gone.md)', 'workers', repository)).toThrow('workers/README.md links to gone.md');
});

it.each([undefined, '', 'git@git.example:a/b', 'https://user:token@git.example/a/b'])('refuses the repository %s', (url) => {
  expect(() => repositoryAt(url)).toThrow('Pass --repository');
});
