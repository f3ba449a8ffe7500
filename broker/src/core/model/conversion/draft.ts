/**
 * The mutable XML tree of a model while it is converted from another engine (Camunda 7, Flowable or Activiti) to Zeebe's extensions, and
 * the notes that tell the user what to check or finish by hand.
 */
import { isProblem } from '../../protocol/problem.ts';
import { engineOf, foreignAttributes } from '../foreign-engines.ts';
import { isExpression } from '../model-text.ts';
import { about, type ModelProblem } from '../problem.ts';
import { BPMN, type XmlElement, ZEEBE } from '../xml/xml-element.ts';
import { feelOfUnified, isUnified } from './unified-expression.ts';

/** An element that can be changed. */
export interface Draft extends XmlElement {
  readonly attributes: Map<string, string>;
  children: Draft[];
  text: string;
  readonly parent: Draft | undefined;
}

/** Attributes of a new element; undefined ones are left out. */
export type DraftAttributes = Readonly<Record<string, string | undefined>>;

/** A copy that can be changed. */
export function draftOf(element: XmlElement, parent?: Draft): Draft {
  const { namespace, name, text } = element;
  const draft: Draft = { namespace, name, text, attributes: new Map(element.attributes), children: [], parent };
  draft.children = element.children.map((child) => draftOf(child, draft));
  return draft;
}

/** One element during its conversion, with its extensions of the other engine. */
export class Conversion {
  readonly element: Draft;
  /** Attributes of the other engine by their local name. */
  readonly given: ReadonlyMap<string, string>;
  /** Extension elements of the other engine. */
  readonly extensions: readonly Draft[];
  readonly #notes: ModelProblem[];
  readonly #taken = new Set<string>();
  /** Attributes whose loss changes what the model does. */
  readonly #lossy: readonly string[];

  /** Removes everything of the other engine from the element. */
  constructor(element: Draft, notes: ModelProblem[]) {
    this.element = element;
    this.#notes = notes;
    this.given = foreignAttributes(element, true);
    this.#lossy = [...foreignAttributes(element).keys()];
    for (const name of [...element.attributes.keys()]) {
      if (name.startsWith('{') && engineOf(name.slice(1, name.indexOf('}'))) !== undefined) element.attributes.delete(name);
    }
    const container = element.children.find(({ name, namespace }) => name === 'extensionElements' && namespace === BPMN);
    this.extensions = container?.children.filter(({ namespace }) => engineOf(namespace) !== undefined) ?? [];
    if (container !== undefined) container.children = container.children.filter(({ namespace }) => engineOf(namespace) === undefined);
  }

  /** An attribute of the other engine, unchanged. It then counts as converted. */
  raw(name: string): string | undefined {
    this.#taken.add(name);
    return this.given.get(name);
  }

  /** Adds a note for each attribute and extension that was not converted and whose loss matters. */
  finish(): void {
    const names = [...this.#lossy, ...this.extensions.map(({ name }) => name)].filter((name) => !this.#taken.has(name));
    if (names.length > 0) this.note(`has ${[...new Set(names)].join(', ')}, for which there is nothing here`);
  }

  /** Adds a note for the person who checks the result. */
  note(message: string): void {
    this.#notes.push(about(this.element, message));
  }

  /** Extension elements of one name. */
  extensionsNamed(...names: readonly string[]): readonly Draft[] {
    for (const name of names) this.#taken.add(name);
    return this.extensions.filter(({ name }) => names.includes(name));
  }

  /** Adds a Zeebe extension element. If it exists, `children` are added to it. */
  extend(
    name: string,
    attributes: DraftAttributes = {},
    children: readonly (readonly [name: string, attributes: DraftAttributes])[] = [],
  ): void {
    const { element } = this;
    let container = element.children.find((child) => child.name === 'extensionElements' && child.namespace === BPMN);
    if (container === undefined) {
      container = newDraft(BPMN, 'extensionElements', {}, element);
      // The schema requires this place: after the documentation and before everything else.
      const at = element.children.findLastIndex((child) => child.name === 'documentation' && child.namespace === BPMN) + 1;
      element.children.splice(at, 0, container);
    }
    let extension = container.children.find((child) => child.name === name && child.namespace === ZEEBE);
    if (extension === undefined) {
      extension = newDraft(ZEEBE, name, attributes, container);
      container.children.push(extension);
    }
    for (const [childName, childAttributes] of children) extension.children.push(newDraft(ZEEBE, childName, childAttributes, extension));
  }

  /**
   * Converts a text. Expressions begin with `=` in Zeebe. If an expression cannot be converted,
   * this adds a note and returns null as an expression.
   */
  text(text: string, what: string): string {
    if (!isUnified(text)) return text.trim();
    const converted = feelOfUnified(text);
    if (!isProblem(converted)) return `=${converted}`;
    this.note(`${what} '${text.trim()}' has to be written in FEEL by hand, because ${converted.problem}; until then it is null`);
    return '=null';
  }

  /** Like {@link text}, where only an expression is allowed. A fixed text becomes an expression. */
  expression(text: string, what: string): string {
    const converted = this.text(text, what);
    if (isExpression(converted)) return converted;
    return /^(?:-?\d+(?:\.\d+)?|true|false|null)$/.test(converted) ? `=${converted}` : `=${JSON.stringify(converted)}`;
  }

  /** An attribute of the other engine as {@link text}; undefined when absent or empty. */
  attribute(name: string): string | undefined {
    const text = this.raw(name)?.trim() ?? '';
    return text === '' ? undefined : this.text(text, name);
  }
}

function newDraft(namespace: string, name: string, attributes: DraftAttributes, parent: Draft): Draft {
  const given = Object.entries(attributes).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return { namespace, name, attributes: new Map(given), children: [], text: '', parent };
}
