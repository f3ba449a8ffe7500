/** Estimates the heap of an executable model from its XML. */

/** The strings of a model are slices of the XML text, so they keep the whole text in memory. */
const BYTES_PER_CHARACTER = 3;
/** A parsed expression is far larger than its source. */
const BYTES_PER_EXPRESSION_CHARACTER = 50;
/** In BPMN, an expression begins with an equals sign. In DMN, it is the content of `text`. */
const EXPRESSION = /="=[^"]*|='=[^']*|>=[^<]*|<(?:\w+:)?text>[^<]*|<!\[CDATA\[[^<]*/g;

export function modelBytes(xml: string): number {
  let bytes = BYTES_PER_CHARACTER * xml.length;
  for (const [source] of xml.matchAll(EXPRESSION)) bytes += BYTES_PER_EXPRESSION_CHARACTER * source.length;
  return bytes;
}
