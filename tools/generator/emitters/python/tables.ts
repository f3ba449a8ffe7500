/** The tables by which `millrace/_caller.py` converts messages and makes calls. */
import type { Call, Enum, Field, FieldType, Message, Model, WireName } from '../../model.ts';
import { snake } from '../../text.ts';
import { identifier, indented, mayBeAbsent, textFormOf } from './fields.ts';

export function constantOf({ name }: Message | Enum): string {
  return `_${snake(name).toUpperCase()}`;
}

export function callConstantOf({ name }: Call): string {
  return `_CALL_${snake(name).toUpperCase()}`;
}

export function resultOf({ response }: Call): string {
  return response.fields.length === 0 ? 'None' : response.name;
}

export function wireImports({ calls }: Model): string[] {
  const files = new Set(calls.flatMap(({ service, request, response }) => [service.file, request.wire.file, response.wire.file]));
  return [...files].toSorted().map((file) => {
    const parts = file.split('/');
    return `from millrace._contract.${parts.slice(0, -1).join('.')} import ${parts.at(-1)}_pb2`;
  });
}

export function enumTable(kind: Enum): string[] {
  return [`${constantOf(kind)} = {${kind.values.map(({ name, number }) => `${number}: "${name}"`).join(', ')}}`];
}

export function messageTable(message: Message): string[] {
  return [`${constantOf(message)} = Shape(`, ...indented([`${message.name},`, ...message.fields.map(fieldEntry)]), ')'];
}

export function callTable(call: Call): string[] {
  const { service, request, response, requestId, batch, wait } = call;
  const lines = [
    `Method(${moduleOf(service)}, "${service.path.join('.')}", "${call.wireName}", ${classOf(request)}, ${classOf(response)}),`,
    ...['(', ...indented(request.fields.map(fieldEntry)), '),'],
    `${resultOf(call) === 'None' ? 'None' : constantOf(response)},`,
    ...(call.idempotent ? ['is_idempotent=True,'] : []),
    ...(requestId ? [`request_id="${requestId.wireName}",`] : []),
    ...(batch ? [`request_id="${batch.requestId.wireName}",`, `batch="${batch.items.wireName}",`] : []),
    ...(call.selection ? ['has_selection=True,'] : []),
    ...(wait ? [`wait=("${wait.field.wireName}", ${wait.defaultMs}),`] : []),
  ];
  return [`${callConstantOf(call)}: Call[${resultOf(call)}] = Call(`, ...indented(lines), ')'];
}

function moduleOf({ file }: WireName): string {
  return `${file.split('/').at(-1)}_pb2`;
}

function classOf({ wire }: Message): string {
  return [moduleOf(wire), ...wire.path].join('.');
}

function fieldEntry(field: Field): string {
  const special = field.isTenant ? 'tenant' : textFormOf(field);
  const kind = special ? `"${special}"` : kindOf(field.type);
  const parts = [
    `"${identifier(field.name)}", "${field.wireName}", ${kind}, "${formOf(field)}"`,
    ...(field.defaultNumber ? [field.defaultNumber] : []),
    ...(field.defaultsToTrue ? ['True'] : []),
    ...(field.sentEmptyWith ? [`implied_by="${identifier(field.sentEmptyWith)}"`] : []),
  ];
  return `Field(${parts.join(', ')}),`;
}

function kindOf(type: FieldType): string {
  if (type.kind === 'message') return constantOf(type.message);
  if (type.kind === 'enum') return constantOf(type.enum);
  return type.kind === 'key' ? '"scalar"' : `"${type.kind}"`;
}

function formOf(field: Field): string {
  if (field.isList) return 'list';
  if (field.isRequired) return 'required';
  if (!mayBeAbsent(field)) return 'plain';
  if (!field.hasPresence) return 'nonzero';
  return field.isSentEmpty ? 'implied' : 'optional';
}
