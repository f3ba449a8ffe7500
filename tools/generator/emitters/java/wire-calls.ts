/** The class that sends each call with its request id, deadline and paging. Both MillraceApi and MillraceClient use it. */
import type { Call, Field } from '../../model.ts';
import { accessor, block, javadoc, memberName, spaced, wireClass } from './source.ts';

const DOC = ['The calls with the responses of protobuf, which some methods of the client return. It is not for applications.'];

export function wireCallsClass(calls: readonly Call[]): string[] {
  const members = [
    ['private final ApiCalls calls;'],
    block('public WireCalls(ApiCalls calls)', ['this.calls = calls;']),
    ...calls.flatMap(methods),
  ];
  return [...javadoc(DOC, '', '@hidden'), ...block('public final class WireCalls', spaced(members))];
}

function methods(call: Call): string[][] {
  const { request, requestId, batch, wait, selection } = call;
  const check = selection ? ['ApiCalls.checkList(request.emptyList());'] : [];
  const pages = call.pages ?? call.bulk;
  const name = memberName(call.name);
  const response = wireClass(call.response.wire);
  return [
    block(`public ${response} ${name}(${request.name} request)`, [...check, `return ${name}(request.toWire(calls));`]),
    block(`public ${response} ${name}(${wireClass(request.wire)}.Builder wire)`, [
      `var method = ${wireClass(call.service)}Grpc.get${call.wireName}Method();`,
      ...(requestId ? fillId('wire', requestId) : []),
      ...(batch ? block(`for (var item : wire.get${accessor(batch.items)}BuilderList())`, fillId('item', batch.requestId)) : []),
      wait ? `return calls.await(method, wire.build(), ${waitMs(wait)});` : 'return calls.send(method, wire.build());',
    ]),
    pages
      ? block(`public Stream<${response}> ${name}Pages(${request.name} request)`, [
          ...check,
          'var wire = request.toWire(calls);',
          'return ApiCalls.pages(',
          `    wire.get${accessor(pages.token)}(),`,
          `    token -> ${name}(wire.set${accessor(pages.token)}(token)),`,
          `    page -> page.get${accessor(pages.nextToken)}());`,
        ])
      : [],
  ];
}

function fillId(holder: string, id: Field): string[] {
  return block(`if (${holder}.get${accessor(id)}().isEmpty())`, [`${holder}.set${accessor(id)}(UUID.randomUUID().toString());`]);
}

function waitMs({ field, defaultMs }: NonNullable<Call['wait']>): string {
  const given = `wire.get${accessor(field)}()`;
  return `${field.hasPresence ? `wire.has${accessor(field)}()` : `${given} > 0`} ? ${given} : ${defaultMs}L`;
}
