/** Tests what the site derives from the manual, without installing its generator. The nightly run builds the site itself. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findDeadAnchors, sidebarOf, withLanguageTabs } from '../../tools/site/pages.ts';
import { top } from './source-file.ts';

const read = (path: string): string => readFileSync(join(top, path), 'utf8');
const slug = (heading: string): string => heading.toLowerCase().replaceAll(' ', '-');
const pages = readdirSync(join(top, 'docs'), { recursive: true, encoding: 'utf8' })
  .filter((path) => /^(guide|reference)\/.*\.md$/.test(path))
  .map((path) => `docs/${path}`);

test('the sidebar has every guide and reference page', () => {
  const sidebar = JSON.stringify(sidebarOf(read('docs/README.md')));
  expect(pages.filter((page) => !sidebar.includes(`"/${page}"`))).toEqual([]);
});

test.each(pages.filter((page) => /^In other languages: /m.test(read(page))))('%s has tabs for five languages', (page) => {
  const tabs = [...withLanguageTabs(page, read, slug).matchAll(/^```\w+ \[(\w+)\]$/gm)].map(([, title]) => title);
  expect([...new Set(tabs)]).toEqual(['TypeScript', 'Python', 'Go', 'Java', 'Rust']);
});

test('a tab does not take its code from a later section', () => {
  const text = '```ts\na\n```\n\nIn other languages: [Go](a.md#jobs)\n\n## Jobs\n\n## Steps\n\n```go\nb\n```\n';
  expect(() => withLanguageTabs('a.md', () => text, slug)).toThrow('expected Go code at a.md#jobs');
});

test('links to missing headings are found', () => {
  const html = new Map([
    ['index.html', '<h2 id="top">'],
    ['docs/a.html', '<a href="./../#top"><a href="./../#gone"><a href="#top"><a href="https://git.example/#other">'],
  ]);
  expect(findDeadAnchors(html)).toEqual(['docs/a.html: index.html#gone', 'docs/a.html: docs/a.html#top']);
});

test('the nightly workflow runs every part', () => {
  const parts = [...read('tools/scripts/nightly.mjs').matchAll(/^ {2}'?([a-z-]+)'?: \[/gm)].map(([, name]) => name);
  expect(read('.github/workflows/nightly.yml')).toContain(`part: [${parts.join(', ')}]`);
});
