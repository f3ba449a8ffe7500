/** The check that Millrace's own clients ask for at a deployment, and Zeebe's do not. */

import { tableWarnings } from '../../../dmn/table-warnings.ts';
import { problemText } from '../../../model/problem.ts';
import { resourceKind } from '../../../model/resource.ts';
import { readXml } from '../../../model/xml/xml-reader.ts';
import { isProblem } from '../../../protocol/problem.ts';

/** Names the evident mistakes in the decision tables of some files. Files that cannot be read are left to the deployment itself. */
export function evidentMistakes(files: readonly { readonly name: string; readonly content: Uint8Array }[]): string | undefined {
  const texts = files.flatMap(({ name, content }) => {
    const root = resourceKind(name) === 'dmn' ? readXml(content) : undefined;
    const mistakes = root === undefined || isProblem(root) ? [] : tableWarnings(root, true);
    return mistakes.length === 0 ? [] : problemText(name, mistakes);
  });
  if (texts.length === 0) return undefined;
  return `Expected decision tables without mistakes, but found these:\n${texts.join('\n')}\nCorrect the cells, or set strict to false (--allow-mistakes).`;
}
