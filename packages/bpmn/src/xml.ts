/** XML as a tree, and as text in which every value stays text. */

/** An element. Attributes that are undefined are left out. */
export interface Xml {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string | undefined>>;
  readonly children: readonly (Xml | string)[];
}

/** Makes an element. Children that are undefined are left out. */
export function xml(tag: string, attributes: Xml['attributes'] = {}, ...children: readonly (Xml | string | undefined)[]): Xml {
  return { tag, attributes, children: children.filter((child) => child !== undefined) };
}

/** Writes an element. Throws RangeError for a character that XML 1.0 cannot hold. */
export function xmlText({ tag, attributes, children }: Xml): string {
  const given = Object.entries(attributes).flatMap(([name, value]) => (value === undefined ? [] : ` ${name}="${escaped(value)}"`));
  const inner = children.map((child) => (typeof child === 'string' ? escaped(child) : xmlText(child)));
  return `<${tag}${given.join('')}>${inner.join('')}</${tag}>`;
}

const NOT_XML = /[^\t\n\r -\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/u;

function escaped(text: string): string {
  if (NOT_XML.test(text)) throw new RangeError(`Expected text that XML can hold, but ${JSON.stringify(text)} has a control character`);
  return text.replace(/[&<>"\t\n\r]/g, (character) => `&#${character.charCodeAt(0)};`);
}
