/** Lets Node 20 run TypeScript files by removing their types. It does not check them. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'rolldown/utils';

const options = { target: 'es2023', sourcemap: true, tsconfig: false, typescript: { onlyRemoveTypeImports: true } };

/** Node's loader hook: TypeScript files are turned into JavaScript, all else goes its usual way. */
export function load(url, context, nextLoad) {
  // Vitest adds a query to the URL of a test file.
  if (!url.startsWith('file:') || !new URL(url).pathname.endsWith('.ts')) return nextLoad(url, context);
  const fileName = fileURLToPath(url);
  const { code, map, errors } = transformSync(fileName, readFileSync(fileName, 'utf8'), options);
  if (errors.length > 0) throw new SyntaxError(errors.map(({ message }) => message).join('\n'));
  const inlineMap = `data:application/json;base64,${Buffer.from(JSON.stringify(map)).toString('base64')}`;
  return { format: 'module', source: `${code}\n//# sourceMappingURL=${inlineMap}`, shortCircuit: true };
}
