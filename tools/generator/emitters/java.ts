/** Writes the package dev.millrace.api. Its code calls the hand-written class ApiCalls. */
import type { Call, Emitter, Field } from '../model.ts';
import { accessor, block, javadoc, javaFile, memberName, spaced, wireClass } from './java/source.ts';
import { enumClass, messageClass } from './java/types.ts';
import { javaValue } from './java/values.ts';

const API_DOC = [
  'All calls of applications, with the retries, tenant and codec of the client. Many threads may use it.',
  '',
  'Each call takes a request, or a lambda that fills one.',
];

export const emitter: Emitter = {
  methodName: (call) => memberName(call.name),
  emit: ({ calls, messages, enums }) => [
    javaFile('MillraceApi', apiClass(calls)),
    javaFile('NotIdempotent', notIdempotent(calls), 'dev.millrace'),
    ...messages.map((message) => javaFile(message.name, messageClass(message))),
    ...enums.map((one) => javaFile(one.name, enumClass(one))),
  ],
};

function apiClass(calls: readonly Call[]): string[] {
  const members = [
    ['private final ApiCalls calls;'],
    [
      '/** Applications use {@link dev.millrace.MillraceClient#api()}. */',
      ...block('public MillraceApi(ApiCalls calls)', ['this.calls = calls;']),
    ],
    ...calls.flatMap(methods),
  ];
  return [...javadoc(API_DOC), ...block('public final class MillraceApi', spaced(members))];
}

function methods(call: Call): string[][] {
  const { requestId, batch, wait, pages, response } = call;
  const name = memberName(call.name);
  const prepare = [
    `var method = ${wireClass(call.service)}Grpc.get${call.wireName}Method();`,
    'var wire = request.toWire(calls);',
    ...(requestId ? fillId('wire', requestId) : []),
    ...(batch ? block(`for (var item : wire.get${accessor(batch.items)}BuilderList())`, fillId('item', batch.requestId)) : []),
  ];
  const sent = (wire: string): string =>
    wait
      ? `calls.await(method, ${wire}.build(), wire.get${accessor(wait.field)}(), ${wait.defaultMs}L)`
      : `calls.send(method, ${wire}.build())`;
  const single = overloads(call, `${response.name} ${name}`, call.doc, [
    ...prepare,
    `return new ${response.name}(${sent('wire')}, calls);`,
  ]);
  if (pages === undefined) return single;
  const doc = [`The items of all pages of \`${name}\`. A page is fetched when the stream reaches it.`];
  return [
    ...single,
    ...overloads(call, `Stream<${javaValue(pages.items.type).boxed}> ${name}All`, doc, [
      ...prepare,
      'return ApiCalls.items(',
      `    wire.get${accessor(pages.token)}(),`,
      `    token -> ${sent(`wire.set${accessor(pages.token)}(token)`)},`,
      `    page -> page.get${accessor(pages.nextToken)}(),`,
      `    page -> new ${response.name}(page, calls).${memberName(pages.items.name)}());`,
    ]),
  ];
}

function fillId(holder: string, id: Field): string[] {
  return block(`if (${holder}.get${accessor(id)}().isEmpty())`, [`${holder}.set${accessor(id)}(UUID.randomUUID().toString());`]);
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
