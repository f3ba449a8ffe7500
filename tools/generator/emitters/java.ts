/** Writes the package dev.millrace.api. Its code calls the hand-written class ApiCalls. */
import type { Call, Emitter, Stream } from '../model.ts';
import { accessor, block, javadoc, javaFile, memberName, spaced, wireClass } from './java/source.ts';
import { enumClass, messageClass } from './java/types.ts';
import { javaValue } from './java/values.ts';
import { wireCallsClass } from './java/wire-calls.ts';

const API_DOC = [
  'All calls of applications, with the retries, tenant and codec of the client. Many threads may use it.',
  '',
  'Each call takes a request, or a lambda that fills one.',
];

export const emitter: Emitter = {
  methodName: (call) => memberName(call.name),
  emit: ({ calls, streams, messages, enums }) => [
    javaFile('MillraceApi', apiClass(calls, streams)),
    javaFile('WireCalls', wireCallsClass(calls)),
    javaFile('NotIdempotent', notIdempotent(calls), 'dev.millrace'),
    ...messages.map((message) => javaFile(message.name, messageClass(message, calls))),
    ...enums.map((one) => javaFile(one.name, enumClass(one))),
  ],
};

function apiClass(calls: readonly Call[], streams: readonly Stream[]): string[] {
  const members = [
    ['private final ApiCalls calls;', 'private final WireCalls wire;'],
    [
      '/** Applications use {@link dev.millrace.MillraceClient#api()}. */',
      ...block('public MillraceApi(ApiCalls calls)', ['this.calls = calls;', 'this.wire = new WireCalls(calls);']),
    ],
    ...calls.flatMap(methods),
    ...streams.flatMap(streamMethods),
  ];
  return [...javadoc(API_DOC), ...block('public final class MillraceApi', spaced(members))];
}

function methods(call: Call): string[][] {
  const { pages, bulk, response } = call;
  const name = memberName(call.name);
  const single = overloads(call, `${response.name} ${name}`, call.doc, [`return new ${response.name}(wire.${name}(request), calls);`]);
  if (bulk) {
    const doc = [`Repeats \`${name}\` for all pages, and adds up the counts.`];
    return [...single, ...overloads(call, `${response.name} ${name}All`, doc, bulkBody(call, bulk))];
  }
  if (pages === undefined) return single;
  const doc = [`The items of all pages of \`${name}\`. A page is fetched when the stream reaches it.`];
  return [
    ...single,
    ...overloads(call, `Stream<${javaValue(pages.items.type).boxed}> ${name}All`, doc, [
      `return wire.${name}Pages(request).flatMap(page -> new ${response.name}(page, calls).${memberName(pages.items.name)}().stream());`,
    ]),
  ];
}

function streamMethods(stream: Stream): string[][] {
  const { name, service, wireName, response, items } = stream;
  const doc = [...stream.doc, '', 'It reconnects, and continues where it was. Close the stream if you do not read it to its end.'];
  return overloads(stream, `Stream<${javaValue(items.type).boxed}> ${memberName(name)}`, doc, [
    `var method = ${wireClass(service)}Grpc.get${wireName}Method();`,
    'var wire = request.toWire(calls);',
    'return calls',
    '    .resumed(method, wire.build(), last -> wire.setAfter(last.getCursor()).build())',
    `    .flatMap(response -> new ${response.name}(response, calls).${memberName(items.name)}().stream());`,
  ]);
}

function bulkBody({ name, response }: Call, { counts }: NonNullable<Call['bulk']>): string[] {
  const added = counts.map(accessor).map((count) => `.set${count}(sum.get${count}() + page.get${count}())`);
  return [
    `var sum = ${wireClass(response.wire)}.newBuilder();`,
    `wire.${memberName(name)}Pages(request).forEach(page -> sum${added.join('')});`,
    `return new ${response.name}(sum.build(), calls);`,
  ];
}

/** `head`: the result's type and the method's name. */
function overloads({ request }: Call, head: string, doc: Call['doc'], body: readonly string[]): string[][] {
  const name = head.replace(/.* /, '');
  const method = (parameter: string, lines: readonly string[]): string[] => [
    ...javadoc(doc, '', '@throws MillraceException if the call fails'),
    ...block(`public ${head}(${parameter})`, lines),
  ];
  return [
    method(`${request.name} request`, body),
    request.fields.length === 0
      ? []
      : method(`Consumer<${request.name}> settings`, [
          `var request = new ${request.name}();`,
          'settings.accept(request);',
          `return ${name}(request);`,
        ]),
    request.fields.some((field) => field.isRequired) ? [] : method('', [`return ${name}(new ${request.name}());`]),
  ];
}

function notIdempotent(calls: readonly Call[]): string[] {
  const paths = calls.filter((call) => !call.idempotent).map((call) => `    "${call.path.slice(1)}"`);
  return [
    '/** The calls that would start something a second time, or be refused after their own success. */',
    ...block('final class NotIdempotent', [
      'static final Set<String> METHODS = Set.of(',
      ...`${paths.join(',\n')});`.split('\n'),
      '',
      'private NotIdempotent() {}',
    ]),
  ];
}
