/** Fits a BPMN file into answers that an assistant can take: without its shapes, and in parts. */

/** Largest part, in bytes of UTF-8. Claude Code takes 25,000 tokens of a tool, and a token of such XML has two bytes or more. */
export const PART_BYTES_MAX = 48_000;

/** Comments and CDATA are matched so that nothing in them is taken for markup. */
const DIAGRAMS =
  /<!--.*?-->|<!\[CDATA\[.*?\]\]>|<((?:[^\s<>:]+:)?BPMNDiagram)(?:\s[^>]*?)?(?:\/>|>.*?<\/\1\s*>)|\s[\w.-]+:modelerTemplateIcon="data:[^"]*"/gs;
const LEFT_OUT = '<!-- The shapes are left out. Before you edit and deploy this model, get it with shapes: true. -->';

/** The file without its diagrams and the icons of its element templates. */
export function withoutShapes(xml: string): string {
  return xml.replace(DIAGRAMS, (found) => (found.startsWith('<!') ? found : found.startsWith('<') ? LEFT_OUT : ''));
}

/** Parts whose concatenation is the text. Each ends with a line if it can, and never inside a character. */
export function partsOf(text: string): readonly string[] {
  const parts: string[] = [];
  let rest = Buffer.from(text);
  while (rest.length > PART_BYTES_MAX) {
    let end = rest.lastIndexOf('\n', PART_BYTES_MAX - 1) + 1;
    if (end < PART_BYTES_MAX / 2) end = PART_BYTES_MAX;
    while (((rest[end] ?? 0) & 0xc0) === 0x80) end--;
    parts.push(rest.toString('utf8', 0, end));
    rest = rest.subarray(end);
  }
  return [...parts, rest.toString()];
}
