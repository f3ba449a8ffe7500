/** Problems of a model. They are collected and returned, not thrown. */
import type { Problem } from '../protocol/problem.ts';
import { attribute, type XmlElement } from './xml/xml-element.ts';

/** One thing that is wrong with a model, and the element that has it. */
export interface ModelProblem extends Problem {
  /**
   * Id of the element, or of the nearest element around it that has an id. Empty for the file
   * itself.
   */
  readonly elementId: string;
  /** Name of its XML element, such as `serviceTask`. */
  readonly elementType: string;
  /** The name of the element, or its place in a decision table. Undefined if it has none. */
  readonly label?: string;
}

/** Most problems that are collected for one file. */
export const PROBLEMS_MAX = 100;

/** Longest name of an element in a message, in UTF-16 units. */
const LABEL_CHARACTERS_MAX = 100;

/**
 * The problem `Expected <expected>, but <found>` of an element. `place` is the place of an element
 * without a name.
 */
export function problem(element: XmlElement, expected: string, found: string, place = ''): ModelProblem {
  return about(element, `Expected ${expected}, but ${found}`, place);
}

/** A problem or warning with any text about an element. */
export function about(element: XmlElement, message: string, place = ''): ModelProblem {
  let named: XmlElement | undefined = element;
  while (named !== undefined && attribute(named, 'id') === '') named = named.parent;
  const name = named === undefined ? '' : attribute(named, 'name').replace(/\s+/g, ' ').trim().slice(0, LABEL_CHARACTERS_MAX);
  const label = [name === '' ? '' : `'${name}'`, place].filter((part) => part !== '').join(', ');
  return {
    elementId: named === undefined ? '' : attribute(named, 'id'),
    elementType: element.name,
    ...(label === '' ? {} : { label }),
    problem: message,
  };
}

/** The problems of one file as text for people, grouped by element. */
export function problemText(resourceName: string, problems: readonly ModelProblem[]): string {
  const byElement = new Map<string, string[]>();
  for (const { elementId, elementType, label, problem: message } of problems) {
    const element = `${elementId === '' ? '' : `${elementId} > `}${elementType}${label === undefined ? '' : ` (${label})`}`;
    byElement.set(element, [...(byElement.get(element) ?? []), message]);
  }
  const lines = [...byElement].map(
    ([element, messages]) => `- Element: ${element}${messages.map((message) => `\n    - ERROR: ${message}`).join('')}`,
  );
  return `'${resourceName}': ${lines.join('\n')}`;
}
