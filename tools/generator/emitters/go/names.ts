/** Go's names and comments, for the typed calls and for the code of protoc-gen-go. */
import type { Doc, WireName } from '../../model.ts';
import { pascal, prefixed, respell, snake } from '../../text.ts';

const INITIALISM = /^(?:api|bpmn|dmn|http|id|json|url|xml)(?=s?$)/;

export function exported(name: string): string {
  const spell = (word: string) => (INITIALISM.test(word) ? word.replace(INITIALISM, (letters) => letters.toUpperCase()) : pascal(word));
  return snake(name).split('_').map(spell).join('');
}

export function wireType(wire: WireName): string {
  return `${wire.package === 'gateway_protocol' ? 'gatewaypb' : 'millracepb'}.${wire.path.join('_')}`;
}

/** protoc-gen-go avoids the names of a message's methods. */
export function wireField(name: string): string {
  const spelled = name.replace(/(?:^|_|(?<=\d))([a-z])/g, (_, first: string) => first.toUpperCase());
  return /^(?:Reset|String|Descriptor|Marshal|Unmarshal)$/.test(spelled) ? `${spelled}_` : spelled;
}

/** gofmt would rewrite indented lines. */
export function comment(doc: Doc): string[] {
  const lines = respell(doc, exported).map((line) => line.replaceAll('`', '').trim());
  return prefixed('// ', lines);
}

/** A doc comment begins with its name: "GetRun gets a run", "Run is one run". */
export function docComment(name: string, [first, ...rest]: Doc, isVerb = false): string[] {
  if (first === undefined) return [];
  const text = first.replace(/^[A-Z](?![A-Z])/, (letter) => letter.toLowerCase());
  const link = /^(?:an?|the|one) /.test(text) ? ` ${isVerb ? 'returns' : 'is'}` : isVerb && /^\w+s\b/.test(text) ? '' : ':';
  return comment([`${name}${link} ${text}`, ...rest]);
}

export function block(head: string, lines: readonly string[], end = '}'): string[] {
  return [head, ...prefixed('\t', lines), end];
}

/** Empty lines between the members of a struct also keep gofmt from aligning them. */
export function spaced(groups: readonly (readonly string[])[]): string[] {
  return groups.flatMap((lines) => ['', ...lines]).slice(1);
}
