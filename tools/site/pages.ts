/** Adapts Markdown that is written for a git host to the site. All paths start at the top of the repository. */
import { posix } from 'node:path';

/** A code block, and directly below it the links to the same example in the other SDKs. */
const EXAMPLE = /^```ts\n((?:(?!```).*\n)*)```\n\n(In other languages: (?:.+\n)+)/gm;
const LINK = /\[([^\]]+)\]\(([^)\s]+)\)/g;

/** A README becomes the index of its folder. */
export function sitePath(path: string): string {
  return path.replace(/(^|\/)README\.md(?=#|$)/, '$1index.md');
}

/** Makes one group of the sidebar for each section of the table of contents, and a subgroup for each table row. */
export function sidebarOf(contents: string) {
  const linksOf = (line: string) =>
    [...line.matchAll(LINK)].map(([, text = '', target = '']) => ({
      text: text.replaceAll('`', ''),
      link: sitePath(posix.join('/docs', target)),
    }));
  const [, ...sections] = contents.split(/^## /m);
  return sections.map((section, index) => {
    const [text = '', ...lines] = section.split('\n');
    const rows = [...section.matchAll(/^\| (.+?) \| (\[.+)/gm)];
    const items = [
      ...lines.filter((line) => line.startsWith('- ')).flatMap(linksOf),
      ...rows.map(([, subject = '', links = '']) => ({ text: subject, collapsed: true, items: linksOf(links) })),
    ];
    return { text, collapsed: index > 1, items };
  });
}

/**
 * Turns each example with links to other languages into tabs, which show the first code block of each linked section.
 * @throws if a linked section is missing, or has no code in the language that its link names
 */
export function withLanguageTabs(page: string, read: (path: string) => string, slug: (heading: string) => string): string {
  return read(page).replace(EXAMPLE, (_, code: string, links: string) => {
    const others = [...links.matchAll(LINK)].map(([, language = '', target = '']) => {
      const [path = '', anchor] = posix.join(posix.dirname(page), target).split('#');
      const sections = read(path).split(/^##+ /m);
      const section = sections.find((text) => slug(text.slice(0, text.indexOf('\n'))) === anchor);
      const block = section?.match(new RegExp(`^\`\`\`${language.toLowerCase()}\n.*?^\`\`\``, 'ms'))?.[0];
      if (block === undefined) throw new Error(`${page}: expected ${language} code at ${target}. Link to a section that has some.`);
      return block.replace('\n', ` [${language}]\n`);
    });
    return ['::: code-group', `\`\`\`ts [TypeScript]\n${code}\`\`\``, ...others, ':::', links].join('\n\n');
  });
}

/**
 * Puts the generated part of a page in place of the note that readers on a git host see.
 * @throws if the page has no such note
 */
export function withGenerated(text: string, generated: string | undefined): string {
  if (generated === undefined) return text;
  const note = /^> The site lists (?:.+\n)+/m;
  if (!note.test(text)) throw new Error(`${text.split('\n', 1)[0]}: expected a note "> The site lists ..." where the generated part goes`);
  return text.replace(note, () => `${generated}\n`);
}

/** Finds links to missing headings in rendered pages, given by their paths. VitePress checks only that a page exists. */
export function findDeadAnchors(htmlByPath: ReadonlyMap<string, string>): string[] {
  return [...htmlByPath].flatMap(([page, html]) =>
    [...html.matchAll(/<a [^>]*href="(\.[^"#]*)?#([^"]+)"/g)].flatMap(([, target, anchor = '']) => {
      const path = target === undefined ? page : posix.join(posix.dirname(page), target.replace(/\/$/, '/index.html'));
      return htmlByPath.get(path)?.includes(` id="${decodeURIComponent(anchor)}"`) ? [] : [`${page}: ${path}#${anchor}`];
    }),
  );
}
