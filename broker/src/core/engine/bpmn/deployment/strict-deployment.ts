/**
 * The check of a strict deployment, which refuses models that are valid but evidently wrong. Millrace's own clients ask for it, and Zeebe's
 * do not.
 */

import { tableWarnings } from '../../../dmn/table-warnings.ts';
import { problemText } from '../../../model/problem.ts';
import { resourceKind } from '../../../model/resource.ts';
import { toolJoins } from '../../../model/tool-joins.ts';
import { readXml } from '../../../model/xml/xml-reader.ts';
import { isProblem } from '../../../protocol/problem.ts';

/** Names the evident mistakes in the decision tables and processes of some files. Files that cannot be read are left to the deployment itself. */
export function evidentMistakes(files: readonly { readonly name: string; readonly content: Uint8Array }[]): string | undefined {
  const texts = files.flatMap(({ name, content }) => {
    const kind = resourceKind(name);
    const root = kind === 'dmn' || kind === 'bpmn' ? readXml(content) : undefined;
    if (root === undefined || isProblem(root)) return [];
    const mistakes = kind === 'dmn' ? tableWarnings(root, true) : toolJoins(root);
    return mistakes.length === 0 ? [] : problemText(name, mistakes);
  });
  if (texts.length === 0) return undefined;
  return `Expected models without mistakes, but found these:\n${texts.join('\n')}\nCorrect them, or set strict to false (--allow-mistakes).`;
}
