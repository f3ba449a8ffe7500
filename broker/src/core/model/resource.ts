/**
 * What kind of resource a deployed file is, and the id and version tag of forms and linked files.
 * The broker reads nothing else of these.
 */
import type { Problem } from '../protocol/problem.ts';

/** What a resource can be. */
export type ResourceKind = 'bpmn' | 'dmn' | 'form' | 'file';

const SUFFIXES: readonly (readonly [suffix: string, kind: ResourceKind])[] = [
  ['.bpmn', 'bpmn'],
  ['.xml', 'bpmn'],
  ['.dmn', 'dmn'],
  ['.form', 'form'],
  // Files that jobs link to. Zeebe supports them since 8.7.
  ['.rpa', 'file'],
];

/** The kind of a resource by the suffix of its name. Upper and lower case differ. */
export function resourceKind(name: string): ResourceKind | Problem {
  const found = SUFFIXES.find(([suffix]) => name.endsWith(suffix));
  if (found !== undefined) return found[1];
  const remedy = SUFFIXES.some(([suffix]) => name.toLowerCase().endsWith(suffix)) ? ': write its extension in lower case' : '';
  return { problem: `Expected a resource named *.bpmn, *.xml, *.dmn, *.form or *.rpa, but there is '${name.slice(0, 200)}'${remedy}` };
}

/**
 * The id and version tag of a form or linked file, or why it cannot be read:
 * `Expected ..., but ...`.
 */
export type FormModel = { readonly id: string /** Empty when absent. */; readonly versionTag: string } | Problem;

/** Reads the JSON text of a `.form` or `.rpa` file; `what` names it in messages. */
export function readForm(json: string, what = 'a form'): FormModel {
  const content = parsed(json);
  if (content === undefined)
    return {
      problem: `Expected ${what} to be a JSON object, but it is not valid JSON: look for comments, trailing commas and text around it`,
    };
  if (typeof content !== 'object' || content === null || Array.isArray(content)) {
    return { problem: `Expected ${what} to be a JSON object, but it is none` };
  }
  const members = new Map<string, unknown>(Object.entries(content));
  const id = textOf(members.get('id'));
  if (typeof id !== 'string' || id.trim() === '')
    return { problem: `Expected the 'id' of ${what} to be present and not blank, but it is not` };
  const versionTag = members.get('versionTag') ?? '';
  if (typeof versionTag !== 'string') return { problem: `Expected the 'versionTag' of ${what} to be text, but it is not` };
  return { id, versionTag };
}

/** As in Zeebe 8.6, a number becomes a text. */
function textOf(value: unknown): unknown {
  return typeof value === 'number' ? String(value) : value;
}

/** The parsed JSON; undefined if the text is no JSON. */
function parsed(json: string): unknown {
  try {
    return JSON.parse(json.startsWith('\uFEFF') ? json.slice(1) : json);
  } catch {
    return undefined;
  }
}
