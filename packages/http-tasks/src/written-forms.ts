/**
 * Analyzes the FEEL input mappings of an HTTP task, to tell which parts of its inputs are literals of the BPMN model and which come from
 * process data. Only literals may name a secret. The result is a set of "forms": `="https://a/" + id` has the form ['https://a/', ''].
 */
import { type FeelNode, parseFeel } from '@millrace/broker/feel';

/** The pieces of a text that the model has written. Between each two of them stands data. */
export type TextForm = readonly string[];

/** A context, or a list by its indexes. */
interface ContextForm {
  readonly members: ReadonlyMap<string, Forms>;
  /** Whether data can add other members. */
  readonly isOpen: boolean;
}

/** The forms that a value can have: one for each branch of an `if`. */
export type Forms = readonly (TextForm | ContextForm)[];

/** The path of a target, and its source as in the model: a text, or an expression after `=`. */
export type Mapping = readonly [readonly string[], string];

const ANY_TEXT: TextForm = ['', ''];
/** Anything at all. The result of every operation that is not followed here counts as data. */
const DATA: Forms = [ANY_TEXT];
/** Most forms of a joined text. With more, it counts as data. */
const FORMS_MAX = 256;

export function isText(form: Forms[number]): form is TextForm {
  return Array.isArray(form);
}

/** The forms of all variables of a task, as one context. */
export function formsOfInputs(mappings: readonly Mapping[]): Forms {
  const members = new Map<string, Forms>();
  for (const [[name = '', ...path], source] of mappings) {
    const forms = source.startsWith('=') ? formsOf(parseFeel(source.slice(1)), members) : [[source]];
    members.set(name, withMember(members.get(name) ?? [['']], path, forms));
  }
  return [{ members, isOpen: true }];
}

/** The forms of a member or an item. */
export function memberOf(forms: Forms, name: string): Forms {
  return forms.flatMap((form) => (isText(form) ? undefined : form.members.get(name)) ?? (isOpen(form) ? DATA : []));
}

/** Whether data can put a part into the value that the model does not name. */
export function isOpen(form: Forms[number]): boolean {
  return isText(form) ? form.length > 1 : form.isOpen;
}

/** `known` has the earlier mappings and entries, which hide variables of their names. */
function formsOf(node: FeelNode | undefined, known: ReadonlyMap<string, Forms>): Forms {
  switch (node?.type) {
    case 'literal':
      return [[typeof node.value === 'string' ? node.value : '']];
    case 'name':
      return known.get(node.name) ?? DATA;
    case 'if':
      return [...formsOf(node.then, known), ...formsOf(node.otherwise, known)];
    case 'arithmetic':
      return node.operator === '+' ? joined(formsOf(node.left, known), formsOf(node.right, known)) : DATA;
    case 'list':
      return [{ members: new Map(node.items.map((item, index) => [String(index), formsOf(item, known)])), isOpen: false }];
    case 'context': {
      const members = new Map<string, Forms>();
      for (const { name, value } of node.entries) members.set(name, formsOf(value, new Map([...known, ...members])));
      return [{ members, isOpen: false }];
    }
    case 'path': {
      // On a list, a path gives the members of all items.
      const target = formsOf(node.target, known);
      return target.every((form) => !isText(form) && form.members.has(node.name)) ? memberOf(target, node.name) : DATA;
    }
    default:
      return DATA;
  }
}

function joined(left: Forms, right: Forms): Forms {
  // Each optional part, such as a URL parameter in an `if`, would double the number of forms. So it counts as data unless it has a secret.
  const hasSecrets = right.some((form) => isText(form) && form.some((piece) => piece.includes('secrets.')));
  const ends = right.length > 1 && !hasSecrets ? DATA : right;
  if (left.length * ends.length > FORMS_MAX) return DATA;
  return left.flatMap((first) =>
    ends.map((second) =>
      isText(first) && isText(second) ? [...first.slice(0, -1), `${first.at(-1)}${second[0]}`, ...second.slice(1)] : ANY_TEXT,
    ),
  );
}

/** What a mapping with a dotted target makes of a value. */
function withMember(base: Forms, [name, ...path]: readonly string[], value: Forms): Forms {
  if (name === undefined) return value;
  return base.map((form) => {
    const before = memberOf([form], name);
    const member = withMember(before.length > 0 ? before : [['']], path, value);
    return { members: new Map([...(isText(form) ? [] : form.members), [name, member]]), isOpen: isOpen(form) };
  });
}
