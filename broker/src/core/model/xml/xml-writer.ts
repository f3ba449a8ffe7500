/**
 * Writes a tree of elements as XML, with the usual prefixes. The tree has no comments and no order
 * of text and elements.
 */
import type { XmlElement } from './xml-element.ts';

const PREFIXES: ReadonlyMap<string, string> = new Map([
  ['http://www.omg.org/spec/BPMN/20100524/MODEL', 'bpmn'],
  ['http://www.omg.org/spec/BPMN/20100524/DI', 'bpmndi'],
  ['http://www.omg.org/spec/DD/20100524/DC', 'dc'],
  ['http://www.omg.org/spec/DD/20100524/DI', 'di'],
  ['http://www.w3.org/2001/XMLSchema-instance', 'xsi'],
  ['http://camunda.org/schema/zeebe/1.0', 'zeebe'],
  ['http://camunda.org/schema/modeler/1.0', 'modeler'],
  ['http://bpmn.io/schema/bpmn/biocolor/1.0', 'bioc'],
  ['http://www.omg.org/spec/BPMN/non-normative/color/1.0', 'color'],
  ['http://www.w3.org/XML/1998/namespace', 'xml'],
]);
const TYPE = '{http://www.w3.org/2001/XMLSchema-instance}type';

/** Writes a document. All namespaces are declared at the root. */
export function writeXml(root: XmlElement): string {
  const prefixes = prefixesOf(root);
  const declarations = [...prefixes].filter(([, prefix]) => prefix !== 'xml').map(([uri, prefix]) => ` xmlns:${prefix}="${escaped(uri)}"`);
  return `<?xml version="1.0" encoding="UTF-8"?>\n${written(root, prefixes, declarations.join(''), '')}\n`;
}

function prefixesOf(root: XmlElement): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  const add = (uri: string): void => {
    if (uri !== '' && !found.has(uri)) found.set(uri, PREFIXES.get(uri) ?? `ns${found.size}`);
  };
  const visit = (element: XmlElement): void => {
    add(element.namespace);
    for (const name of element.attributes.keys()) if (name.startsWith('{')) add(name.slice(1, name.indexOf('}')));
    for (const child of element.children) visit(child);
  };
  visit(root);
  return found;
}

function written(element: XmlElement, prefixes: ReadonlyMap<string, string>, declarations: string, indent: string): string {
  const name = qualified(element.namespace, element.name, prefixes);
  const attributes = [...element.attributes].map(
    // XML readers turn a literal line break in an attribute into a space.
    ([key, value]) => ` ${attributeName(key, prefixes)}="${escaped(typed(element, key, value, prefixes)).replaceAll('\n', '&#10;')}"`,
  );
  const start = `${indent}<${name}${declarations}${attributes.join('')}`;
  const text = element.children.length > 0 ? element.text.trim() : element.text;
  if (element.children.length === 0) return text === '' ? `${start} />` : `${start}>${escaped(text)}</${name}>`;
  const children = element.children.map((child) => written(child, prefixes, '', `${indent}  `));
  return `${start}>${escaped(text)}\n${children.join('\n')}\n${indent}</${name}>`;
}

function qualified(namespace: string, name: string, prefixes: ReadonlyMap<string, string>): string {
  return namespace === '' ? name : `${prefixes.get(namespace) ?? ''}:${name}`;
}

function attributeName(key: string, prefixes: ReadonlyMap<string, string>): string {
  const end = key.startsWith('{') ? key.indexOf('}') : -1;
  return end < 0 ? key : qualified(key.slice(1, end), key.slice(end + 1), prefixes);
}

/** The value of `xsi:type` is a name with the prefix of the element's namespace. */
function typed({ namespace }: XmlElement, key: string, value: string, prefixes: ReadonlyMap<string, string>): string {
  return key === TYPE ? qualified(namespace, value.replace(/^.*:/, ''), prefixes) : value;
}

function escaped(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&#34;')
    .replace(/[\t\r]/g, (character) => `&#${character.charCodeAt(0)};`);
}
