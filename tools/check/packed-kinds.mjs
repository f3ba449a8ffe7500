/** Says which kinds of files a published package may hold, so that a stray dump, archive or cache of a compiler is noticed. */

const IN_EVERY_PACKAGE = [
  /^(package\.json|README\.md|LICENSE)$/,
  /^bin\/[\w-]+\.js$/,
  /^src\/(.+\/)?([\w-]+(\.d)?\.ts|README\.md|tsconfig\.json)$/,
  /^dist\/.+\.(js|d\.ts)(\.map)?$/,
  /^dist\/cjs\/(package\.json|bundled\/.+\/LICENSE)$/,
];

/** @type {Readonly<Record<string, readonly RegExp[]>>} by the folder of the package */
const IN_ONE_PACKAGE = {
  proto: [/\.proto$/],
  broker: [
    /[./]licenses\.txt$/,
    /^page\/.+\.(html|js|css|svg|woff2)$/,
    /^dist\/templates\/.+\.tmpl$/,
    /^dist\/sdks\/.+(\/LICENSE|\.(go|mod|sum|java|xml|pyi?|typed|rs|toml|lock|proto|yaml|sha256|bpmn|md))$/,
  ],
  'packages/conformance': [/^clients\/.+\.(mjs|sh|go|mod|sum|java|xml|py|rs|toml|lock)$/],
};

/**
 * @param {{ folder: string, paths: readonly string[] }} packed a package, and the files of its archive
 * @returns {string[]} a problem for each file of an unknown kind
 */
export function strayFileProblems({ folder, paths }) {
  const kinds = [...IN_EVERY_PACKAGE, ...(IN_ONE_PACKAGE[folder] ?? [])];
  const remedy = 'Delete it, exclude it in "files" of package.json, or add its kind to tools/check/packed-kinds.mjs';
  return paths
    .filter((path) => !kinds.some((kind) => kind.test(path)))
    .map((path) => `Expected only known kinds of files in a package, but ${folder}/${path} is packed. ${remedy}`);
}
