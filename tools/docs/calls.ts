/** Describes the calls of the contract and their types, from the model that the clients are generated from. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createFileRegistry, fromBinary } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import type { Call, Doc, Field, FieldType, Message, Model } from '../generator/model.ts';
import { Options } from '../generator/options.ts';
import { readContract } from '../generator/read-contract.ts';
import { code, prose, table } from './markdown.ts';

const TOP = new URL('../../', import.meta.url);
const DESCRIPTOR_BYTES_MAX = 64 * 1024 * 1024;

export function callsReference(): string {
  const { calls, messages, enums } = readModel();
  const nested = new Set(messages.flatMap(({ fields }) => fields.flatMap(({ type }) => (type.kind === 'message' ? [type.message] : []))));
  const serviceOf = ({ service }: Call): string => service.path.join('.');
  return [
    ...[...new Set(calls.map(serviceOf))].flatMap((service) => [
      `## ${service} service`,
      ...calls.filter((call) => serviceOf(call) === service).flatMap(callSection),
    ]),
    '## Types',
    ...[...nested].flatMap((message) => [`#### Type ${message.name}`, textOf(message.doc), fieldsOf('Field', message)]),
    ...enums.flatMap(({ name, doc, values }) => {
      const rows = values.map((value) => [code([value.name]), textOf(value.doc)]);
      return [`#### Type ${name}`, textOf(doc), table(['Value', 'Description'], rows)];
    }),
  ].join('\n\n');
}

function readModel(): Model {
  const build = ['node_modules/@bufbuild/buf/bin/buf', 'build', 'proto', '--exclude-path', 'proto/millrace/fleet', '-o', '-'];
  const descriptors = execFileSync(process.execPath, build, { cwd: TOP, maxBuffer: DESCRIPTOR_BYTES_MAX });
  const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, descriptors));
  return readContract([...registry.files], new Options(registry, readFileSync(new URL('proto/gateway/options.yaml', TOP), 'utf8')));
}

function callSection({ name, doc, path, idempotent, pages, request, response }: Call): string[] {
  const retries = `Clients ${idempotent ? 'retry' : 'do not retry'} this call after an unknown outcome.`;
  return [
    `### ${name}`,
    prose(doc.join('\n')),
    `gRPC: ${code([path])}. ${retries}${pages ? ` An iterator returns the ${code([pages.items.name])} of all pages.` : ''}`,
    fieldsOf('Request field', request),
    fieldsOf('Response field', response),
  ];
}

function fieldsOf(title: string, { fields }: Message): string {
  const rowOf = ({ name, type, isList, isRequired, oneof, doc }: Field): string[] => [
    code([name]),
    `${isList ? 'list of ' : ''}${typeName(type)}${isRequired ? ', required' : ''}${oneof ? `, one of ${code([oneof])}` : ''}`,
    textOf(doc),
  ];
  return fields.length === 0 ? `There are no ${title.toLowerCase()}s.` : table([title, 'Type', 'Description'], fields.map(rowOf));
}

function typeName(type: FieldType): string {
  const link = (name: string): string => `[${name}](#type-${name.toLowerCase()})`;
  if (type.kind === 'message') return link(type.message.name);
  if (type.kind === 'enum') return link(type.enum.name);
  return type.kind === 'scalar' ? type.scalar : type.kind;
}

const textOf = (doc: Doc): string => prose(doc.join(' '));
