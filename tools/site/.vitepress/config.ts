/** Configures the site. Its pages are adapted copies, so that the originals need no syntax that a git host cannot show. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, posix, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { slug } from 'github-slugger';
import { defineConfig, type MarkdownRenderer } from 'vitepress';
import { findDeadAnchors, sidebarOf, sitePath, withGenerated, withLanguageTabs } from '../pages.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const srcDir = join(root, 'tools/site/.cache/pages');
const read = (path: string): string => readFileSync(join(root, path), 'utf8').replaceAll('\r\n', '\n');
const sourceUrl = process.env.DOCS_SOURCE_URL?.replace(/\/$/, '');

const sdks = ['TypeScript', 'Python', 'Go', 'Java', 'Rust'].map((text) => ({ text, path: `clients/${text.toLowerCase()}/README.md` }));
const manual = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
  .map((path) => posix.join('docs', ...path.split(sep)))
  .filter((path) => /\.(md|png|svg)$/.test(path));
const files = new Set(['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'SECURITY.md', ...sdks.map(({ path }) => path), ...manual]);
const rendered = new Map<string, string>();

const GENERATED_BYTES_MAX = 16 * 1024 * 1024;
const generator = ['tools/docs/print.ts'];
const generated: Record<string, string> = JSON.parse(
  execFileSync(process.execPath, generator, { cwd: root, encoding: 'utf8', maxBuffer: GENERATED_BYTES_MAX }),
);

rmSync(srcDir, { recursive: true, force: true });
for (const path of files) {
  const copy = join(srcDir, sitePath(path));
  cpSync(join(root, path), copy);
  if (path.endsWith('.md')) writeFileSync(copy, withGenerated(withLanguageTabs(path, read, slug), generated[path]));
}

/** Points links to files outside the site at the git host. Without one, such a link is text with the path as its tooltip. */
function resolveLinks(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push('resolve-links', ({ tokens, env }) => {
    const inline = tokens.flatMap((token) => token.children ?? []);
    for (const [index, token] of inline.entries()) {
      const href = token.attrGet('href');
      if (href === null || /^([a-z]+:|#)/.test(href)) continue;
      const target = posix.join(posix.dirname(env.relativePath), href);
      const path = decodeURI(target.replace(/#.*/, ''));
      if (!existsSync(join(root, path))) throw new Error(`${env.relativePath} has a dead link: ${href}`);
      if (files.has(path) && path.endsWith('.md')) token.attrSet('href', sitePath(href));
      else if (sourceUrl) token.attrSet('href', `${sourceUrl}/${target}`);
      else {
        const close = inline.slice(index).find(({ type }) => type === 'link_close');
        token.attrs = [['title', `In the repository: ${path}`]];
        for (const end of [token, close]) if (end) end.tag = 'span';
      }
    }
  });
}

/** Keeps Vue from evaluating double braces in inline code. */
function keepCodeLiteral(markdown: MarkdownRenderer): void {
  markdown.renderer.rules.code_inline = (tokens, index) => `<code v-pre>${markdown.utils.escapeHtml(tokens[index]?.content ?? '')}</code>`;
}

export default defineConfig({
  title: 'Millrace',
  description: 'Background jobs and durable workflows in TypeScript, Python, Go, Java and Rust',
  base: process.env.DOCS_BASE || '/',
  srcDir,
  outDir: join(root, 'dist/docs'),
  cacheDir: join(root, 'tools/site/.cache/vite'),
  metaChunk: true,
  markdown: {
    anchor: { slugify: (heading) => slug(heading) },
    attrs: { disable: true },
    config: (markdown) => void markdown.use(resolveLinks).use(keepCodeLiteral),
  },
  themeConfig: {
    nav: [
      { text: 'Manual', link: '/docs/', activeMatch: '^/docs/' },
      { text: 'SDKs', items: sdks.map(({ text, path }) => ({ text, link: `/${sitePath(path)}` })) },
      // The target keeps VitePress's router away from TypeDoc's pages.
      { text: 'TypeScript API', link: '/api/index.html', target: '_blank' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar: sidebarOf(read('docs/README.md')),
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        miniSearch: { searchOptions: { boostDocument: (id: string) => (id.includes('/guide/') ? 3 : 1) } },
      },
    },
  },
  transformHtml: (_html, _file, { page, content }) => void rendered.set(page.replace(/\.md$/, '.html'), content),
  buildEnd() {
    const dead = findDeadAnchors(rendered);
    if (dead.length > 0) throw new Error(`These links lead to no heading:\n${dead.join('\n')}`);
  },
});
