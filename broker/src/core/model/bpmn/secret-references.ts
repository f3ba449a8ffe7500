/**
 * Reads `camunda.secrets.NAME` in the inputs of an HTTP task as the placeholder that its worker resolves. The broker has no secrets,
 * so the name would be null, and the request would go out without its credentials.
 */
import { type Token, tokenize } from '../../feel/lexer.ts';
import { isProblem } from '../../protocol/problem.ts';
import type { Mapping } from '../executable.ts';
import { attribute, extension, type XmlElement } from '../xml/xml-element.ts';
import type { ReadContext } from './read-context.ts';

export const HTTP_JOB_TYPE = 'io.camunda:http-json:1';
const PREFIX = ['camunda', '.', 'secrets', '.'];

/** The input mapping of an element, with placeholders for its secrets if it is an HTTP task. */
export function withSecretPlaceholders(mapping: Mapping, element: XmlElement, { compiler }: ReadContext): Mapping {
  const { source } = mapping;
  if (source.kind !== 'feel' || !source.expression.names.has('camunda')) return mapping;
  const definition = extension(element, 'taskDefinition');
  if (definition === undefined || attribute(definition, 'type') !== HTTP_JOB_TYPE) return mapping;
  const expression = compiler.expression(`=${replaced(source.expression.text)}`);
  return isProblem(expression) ? mapping : { ...mapping, source: { kind: 'feel', expression } };
}

function replaced(text: string): string {
  const tokens = tokenize(text);
  if (isProblem(tokens)) return text;
  let [result, end] = ['', 0];
  for (const [at, { start }] of tokens.entries()) {
    const name = secretAt(tokens, at);
    if (name === undefined) continue;
    result += `${text.slice(end, start)}"{{secrets.${name.text}}}"`;
    end = name.end;
  }
  return result + text.slice(end);
}

/** The name of the secret whose path begins at this token. */
function secretAt(tokens: readonly Token[], at: number): Token | undefined {
  const is = (index: number, text: string): boolean => tokens[index]?.text === text && tokens[index].kind !== 'string';
  const name = tokens[at + PREFIX.length];
  const isPath = !is(at - 1, '.') && PREFIX.every((text, index) => is(at + index, text));
  return isPath && name !== undefined && /^[\w-]+$/.test(name.text) ? name : undefined;
}
