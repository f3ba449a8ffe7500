/** Writes `client.api` for TypeScript: its types, and the tables by which clients/typescript/src/api converts and sends. */
import type { Call, Doc, Emitter, Enum, Field, FieldType, Message, Model, Scalar, Stream } from '../model.ts';
import { camel, GENERATED, prefixed, respell } from '../text.ts';

const SCALARS: Record<Scalar, string> = {
  string: 'string',
  bool: 'boolean',
  bytes: 'Uint8Array',
  double: 'number',
  int32: 'number',
  uint32: 'number',
  int64: 'number',
  uint64: 'bigint',
};
/** The client has its own type for this message, which all its commands return. */
const POSITION = 'PositionToken';

export const emitter: Emitter = {
  methodName: (call) => camel(call.name),
  emit(whole) {
    const model = { ...whole, messages: whole.messages.filter(({ name }) => name !== POSITION) };
    return Object.entries({ api: apiFile(model), calls: callsFile(model), 'key-kind': keyKindFile(model) }).map(([name, lines]) => ({
      path: `src/api/gen/${name}.ts`,
      content: [`// ${GENERATED}`, ...lines, ''].join('\n'),
    }));
  },
};

function keyKindFile({ messages }: Model): string[] {
  const kinds = messages.flatMap(({ fields }) => fields).flatMap(({ type }) => (type.kind === 'key' && type.of !== 'any' ? type.of : []));
  const union = [...new Set(kinds)].sort().map((kind) => `\n  | '${kind}'`);
  return ['', '/** The kind of thing that a key names. */', `export type KeyKind =${union.join('')};`];
}

function apiFile({ calls, streams, messages, enums }: Model): string[] {
  const interfaces = messages.flatMap((message) => [
    ...(message.isSent ? interfaceOf(message, true) : []),
    ...(message.isReceived ? interfaceOf(message, false) : []),
  ]);
  return [
    "import type { Duration } from '../../values/duration.ts';",
    "import type { Key, KeyInput } from '../../values/keys.ts';",
    "import type { CallOptions } from '../../options.ts';",
    "import type { PositionToken, Written } from '../../values/position-token.ts';",
    "import type { Variables } from '../../values/variables.ts';",
    '',
    '/** Every call of the contract for applications. The methods reject with MillraceError, and with the errors of a codec. */',
    'export interface Api {',
    ...prefixed('  ', calls.flatMap(signaturesOf)),
    ...prefixed('  ', streams.flatMap(streamSignatureOf)),
    '}',
    '',
    '/** The requests and responses of `client.api`. Responses may get more members, and unions more values. */',
    'export declare namespace Api {',
    ...prefixed('  ', [...enums.flatMap(unionOf), ...interfaces].slice(1)),
    '}',
  ];
}

function signaturesOf(call: Call): string[] {
  const { request, response, pages } = call;
  const name = camel(call.name);
  const mark = request.fields.some((field) => field.isRequired) ? '' : '?';
  const parameters = `(request${mark}: Api.${nameOf(request, true)}, options?: CallOptions)`;
  const retries = call.idempotent ? 'It is retried after an unknown outcome.' : 'It is retried only if it certainly had no effect.';
  const one = [
    ...comment([...call.doc, '', retries]),
    `readonly ${name}: ${parameters} => Promise<Api.${response.name}${hasTrailer(call) ? ' & Written' : ''}>;`,
  ];
  if (pages === undefined) return one;
  return [
    ...one,
    ...comment([`Iterates over the \`${pages.items.name}\` of all pages of \`${name}\`. A page is fetched when it is needed.`]),
    `readonly ${name}All: ${parameters} => AsyncIterableIterator<${typeOf(pages.items.type, false, 'Api.')}>;`,
  ];
}

function streamSignatureOf({ name, doc, request, items }: Stream): string[] {
  const mark = request.fields.some((field) => field.isRequired) ? '' : '?';
  return [
    ...comment([...doc, '', 'It reconnects, and continues where it was. `signal` ends the loop without an error.']),
    `readonly ${camel(name)}: (request${mark}: Api.${request.name}, options?: CallOptions) => AsyncIterableIterator<${typeOf(items.type, false, 'Api.')}>;`,
  ];
}

/** The responses of these commands have no field for positions, so the broker sends them as metadata. */
function hasTrailer({ service, name }: Call): boolean {
  return ['Gateway', 'Attempts'].includes(service.path.join()) && name !== 'Topology';
}

function unionOf({ name, doc, values }: Enum): string[] {
  const meanings = values.flatMap((value) => (value.doc.join('') === '' ? [] : `- '${camel(value.name)}': ${value.doc.join(' ')}`));
  const union = values.map((value) => `'${camel(value.name)}'`).join(' | ');
  const all = [...doc, '', ...meanings, "- 'unrecognized': A value of a newer broker. It cannot be sent."];
  return ['', ...comment(all), `export type ${name} = ${union} | 'unrecognized';`];
}

function interfaceOf(message: Message, isSent: boolean): string[] {
  const members = message.fields.flatMap((field) => {
    const item = typeOf(field.type, isSent);
    const type = field.isList ? `readonly ${item.includes('|') ? `(${item})` : item}[]` : item;
    const isOptional = !field.isRequired && (isSent || field.hasPresence || field.zeroIsAbsent);
    const unit = !isSent && field.type.kind === 'duration' ? ['In milliseconds.'] : [];
    const declared = isOptional ? `?: ${type}${type === 'unknown' ? '' : ' | undefined'}` : `: ${type}`;
    return [...comment([...field.doc, ...unit]), `readonly ${camel(field.name)}${declared};`];
  });
  return ['', ...comment(message.doc), `export interface ${nameOf(message, isSent)} {`, ...prefixed('  ', members), '}'];
}

/** A caller may leave out fields and write durations as texts, so a message of both directions has two types. */
function nameOf(message: Message, isSent: boolean): string {
  return isSent && message.isReceived ? `${message.name}Input` : message.name;
}

function typeOf(type: FieldType, isSent: boolean, namespace = ''): string {
  switch (type.kind) {
    case 'scalar':
      return SCALARS[type.scalar];
    case 'json':
      return 'unknown';
    case 'variables':
      return isSent ? 'object' : 'Variables';
    case 'duration':
      return isSent ? 'Duration' : 'number';
    case 'time':
      return isSent ? 'Date | number | string' : 'Date';
    case 'key':
      return `${isSent ? 'KeyInput' : 'Key'}${type.of === 'any' ? '' : `<'${type.of}'>`}`;
    case 'enum':
      return namespace + type.enum.name;
    case 'message':
      return type.message.name === POSITION ? POSITION : namespace + nameOf(type.message, isSent);
  }
}

function comment(doc: Doc): string[] {
  const text = respell(doc, camel).join('\n').trim().replaceAll('*/', '*\\/');
  if (text === '') return [];
  return text.includes('\n') ? ['/**', ...prefixed(' * ', text.split('\n')), ' */'] : [`/** ${text} */`];
}

function callsFile({ calls, streams, messages, enums }: Model): string[] {
  const imports = calls.map(
    ({ service }) => `import { ${service.path.join()}Service } from '@millrace/proto/${service.file.replace(/^\w+\//, '')}';`,
  );
  return [
    ...new Set(imports),
    "import { itemsOf, streamedItems } from '../pages.ts';",
    "import type { CallShape, MessageShape, Open, Send } from '../shapes.ts';",
    "import { enumOf, VALUES } from '../values.ts';",
    "import type { Api } from './api.ts';",
    '',
    ...enums.map(
      ({ name, values }) => `const ${name} = enumOf({ ${values.map((one) => `${camel(one.name)}: ${one.number}`).join(', ')} });`,
    ),
    '',
    ...messages.flatMap(({ name, fields }) => [`const ${name}: MessageShape = {`, ...prefixed('  ', fields.map(fieldShapeOf)), '};']),
    '',
    'const call = <Request, Response extends object>(shape: CallShape<Request, Response>) => shape;',
    '',
    'export const CALLS = {',
    ...prefixed('  ', [...calls, ...streams].map(callShapeOf)),
    '};',
    '',
    'export function apiOver(send: Send, open: Open): Api {',
    '  return {',
    ...prefixed('    ', calls.flatMap(methodsOf)),
    ...streams.map(
      ({ name, items }) =>
        `    ${camel(name)}: (request, options) => streamedItems('${camel(items.name)}', open(CALLS.${camel(name)}, request, options)),`,
    ),
    '  };',
    '}',
  ];
}

function fieldShapeOf(field: Field): string {
  const [name, wireName] = [camel(field.name), camel(field.wireName)];
  const flags = (['isList', 'hasPresence', 'isRequired', 'zeroIsAbsent', 'isTenant', 'isSentEmpty'] as const).filter((flag) => field[flag]);
  const parts = [
    conversionOf(field.type),
    ...(name === wireName ? [] : [`wireName: '${wireName}'`]),
    ...(field.defaultNumber ? [`defaultValue: ${field.defaultNumber}`] : []),
    ...(field.defaultsToTrue ? ['defaultValue: true'] : []),
    ...(field.sentEmptyWith ? [`sentEmptyWith: '${camel(field.sentEmptyWith)}'`] : []),
    ...flags.map((flag) => `${flag}: true`),
  ];
  return `${name}: { ${parts.join(', ')} },`;
}

function conversionOf(type: FieldType): string {
  if (type.kind === 'message') return type.message.name === POSITION ? 'value: VALUES.position' : `message: ${type.message.name}`;
  if (type.kind === 'enum') return `value: ${type.enum.name}`;
  if (type.kind === 'duration' && type.scalar === 'int32') return 'value: VALUES.duration32';
  return `value: VALUES.${type.kind === 'scalar' ? type.scalar : type.kind}`;
}

function callShapeOf(call: Call): string {
  const { wait, batch } = call;
  const parts = [
    `method: ${call.service.path.join()}Service.${camel(call.wireName)}`,
    `request: ${call.request.name}`,
    `response: ${call.response.name}`,
    `idempotent: ${(call.requestId ?? batch) === undefined ? call.idempotent : "'byRequestId'"}`,
    ...(batch === undefined ? [] : [`batch: '${camel(batch.items.name)}'`]),
    ...(wait === undefined ? [] : [`wait: { wireName: '${camel(wait.field.wireName)}', defaultMs: ${wait.defaultMs} }`]),
    ...(call.selection ? ['hasSelection: true'] : []),
    ...(hasTrailer(call) ? ['hasTrailer: true'] : []),
  ];
  return `${camel(call.name)}: call({ ${parts.join(', ')} }),`;
}

function methodsOf({ name: given, pages }: Call): string[] {
  const name = camel(given);
  const one = `${name}: (request, options) => send(CALLS.${name}, request, options),`;
  if (pages === undefined) return [one];
  return [
    one,
    `${name}All: (request, options) => itemsOf('${camel(pages.items.name)}', request, (page) => send(CALLS.${name}, page, options)),`,
  ];
}
