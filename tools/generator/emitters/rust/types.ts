/** The structs and enums that programs see. All can grow without breaking a program. */
import type { Call, Enum, Field, Message } from '../../model.ts';
import { pascal } from '../../text.ts';
import { block, docOf, identifier, isOption, itemType } from './syntax.ts';

export function enumOf({ name, doc, values }: Enum): string[] {
  const variants = values.flatMap((value, index) => [
    ...docOf(value.doc),
    ...(index === 0 ? ['#[default]'] : []),
    `${pascal(value.name)},`,
  ]);
  return [
    '',
    ...docOf(doc),
    '#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Hash)]',
    '#[non_exhaustive]',
    ...block(`pub enum ${name}`, [...variants, '/// A value of a newer broker.', 'Unrecognized(i32),']),
  ];
}

export function structOf(message: Message, calls: readonly Call[]): string[] {
  const { name, doc, fields, isSent } = message;
  const hasDefault = isSent && !fields.some((field) => field.isRequired);
  const members = fields.flatMap((field) => [...docOf(field.doc), `pub ${identifier(field.name)}: ${fieldType(field, message)},`]);
  // A `Vec` that was left out is empty too, so the filter of a bulk call notes what its setters get.
  const noted = calls.some(({ selection }) => selection?.filter === message) ? fields.filter(({ isList }) => isList) : [];
  const setters = fields.filter((field) => !field.isRequired).flatMap((field) => setterOf(field, message, noted.includes(field)));
  return [
    '',
    ...docOf(doc),
    `#[derive(Debug, ${hasDefault ? 'Default, ' : ''}Clone, PartialEq)]`,
    '#[non_exhaustive]',
    ...block(`pub struct ${name}`, [...members, ...noted.map((list) => `${noteOf(list)}: bool,`)]),
    ...(isSent ? ['', ...block(`impl ${name}`, [...constructorOf(message), ...setters, ...emptyListOf(noted)])] : []),
  ];
}

const noteOf = ({ name }: Field): string => `has_got_no_${name}`;

function emptyListOf(lists: readonly Field[]): string[] {
  if (lists.length === 0) return [];
  const named = (list: Field) =>
    block(`if self.${noteOf(list)} && self.${identifier(list.name)}.is_empty()`, [`return Some("${list.name}");`]);
  return ['', ...block("pub(super) fn empty_list(&self) -> Option<&'static str>", [...lists.flatMap(named), 'None'])];
}

function fieldType(field: Field, owner: Message): string {
  const item = itemType(field.type);
  if (field.isList) return `Vec<${item}>`;
  return isOption(field, owner) ? `Option<${item}>` : item;
}

function constructorOf({ fields }: Message): string[] {
  const parameters = fields.filter((field) => field.isRequired).map((field) => argumentOf(field).parameter);
  if (parameters.length === 0) return ['/// All defaults.', ...block('pub fn new() -> Self', ['Self::default()'])];
  const values = fields.map((field) => `${identifier(field.name)}: ${field.isRequired ? argumentOf(field).value : 'Default::default()'},`);
  return ['/// Takes the fields that are required.', ...block(`pub fn new(${parameters.join(', ')}) -> Self`, block('Self', values))];
}

function setterOf(field: Field, owner: Message, isNoted: boolean): string[] {
  const name = identifier(field.name);
  const { parameter, value } = argumentOf(field);
  const note = isNoted ? [`self.${noteOf(field)} = self.${name}.is_empty();`] : [];
  const body = [`self.${name} = ${isOption(field, owner) ? `Some(${value})` : value};`, ...note, 'self'];
  return ['', ...docOf(field.doc), '#[must_use]', ...block(`pub fn ${name}(mut self, ${parameter}) -> Self`, body)];
}

/** How a caller passes a field, and the expression that makes its value. */
function argumentOf(field: Field): { parameter: string; value: string } {
  const [name, item] = [identifier(field.name), itemType(field.type)];
  if (item === 'Json' && !field.isList) return { parameter: `${name}: &impl serde::Serialize`, value: `Json::of(${name})` };
  const converts = item === 'String' || item === 'Vec<u8>';
  const type = converts ? `impl Into<${item}>` : item;
  if (!field.isList) return { parameter: `${name}: ${type}`, value: converts ? `${name}.into()` : name };
  return {
    parameter: `${name}: impl IntoIterator<Item = ${type}>`,
    value: `${name}.into_iter()${converts ? '.map(Into::into)' : ''}.collect()`,
  };
}
