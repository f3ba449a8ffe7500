/** Writes Go's package `api`. Its hand-written part is clients/go/api/client.go and convert.go. */
import type { Call, Emitter, Enum, Field, Message, OutputFile, Stream } from '../model.ts';
import { camel, GENERATED } from '../text.ts';
import { enumTable, reader, writer } from './go/conversions.ts';
import { typeOf } from './go/fields.ts';
import { block, comment, docComment, exported, spaced, wireField, wireType } from './go/names.ts';

const IMPORTS = [
  ['context', 'crypto/rand', 'encoding/json', 'iter', 'time'],
  ['millrace.dev/clients/go/gatewaypb', 'millrace.dev/clients/go/millracepb'],
];

export const emitter: Emitter = {
  methodName: (call) => exported(call.name),
  emit: ({ calls, streams, messages, enums }) => [
    file('api/calls.gen.go', [
      ...calls.flatMap((call) => [method(call), ...iterator(call), ...bulkMethod(call)]),
      ...streams.map(streamMethod),
    ]),
    file('api/types.gen.go', [...enums.map(enumType), ...messages.map(struct)]),
    file('api/wire.gen.go', [
      ...enums.map(enumTable),
      ...messages.filter(({ isSent }) => isSent).map(writer),
      ...messages.filter(({ isReceived }) => isReceived).map(reader),
    ]),
    file('millrace/unrepeatable.gen.go', [unrepeatable(calls)]),
  ],
};

function file(path: string, declarations: readonly (readonly string[])[]): OutputFile {
  const code = declarations.flat().filter((line) => !line.trim().startsWith('//'));
  const isUsed = (name: string) => new RegExp(`\\b${name.split('/').at(-1)}\\.[A-Z]`).test(code.join('\n'));
  const groups = IMPORTS.map((names) => names.filter(isUsed).map((name) => `"${name}"`)).filter((names) => names.length > 0);
  const imports = groups.length > 0 ? [block('import (', spaced(groups), ')')] : [];
  return { path, content: `${spaced([[`// ${GENERATED}`], [`package ${path.split('/')[0]}`], ...imports, ...declarations]).join('\n')}\n` };
}

function method({ name, doc, path, request, response, requestId, batch, wait, selection }: Call): string[] {
  const result = exported(response.name);
  const waited = wait ? `waitOf(w.Get${wireField(wait.field.wireName)}(), ${wait.defaultMs})` : '0';
  return [
    ...docComment(exported(name), doc, true),
    ...block(`func (client Client) ${exported(name)}(ctx context.Context, request ${exported(request.name)}) (${result}, error) {`, [
      'c := client.converter(ctx)',
      ...(selection ? [`c.checkLists(request.${exported(selection.field.name)})`] : []),
      `w, answer := request.toWire(c), &${wireType(response.wire)}{}`,
      ...(requestId ? fillId('w', requestId) : []),
      ...(batch ? block(`for _, item := range w.${wireField(batch.items.wireName)} {`, fillId('item', batch.requestId)) : []),
      ...block(`if err := c.call("${path}", w, answer, ${waited}); err != nil {`, [`return ${result}{}, err`]),
      `return ${camel(response.name)}From(c, answer), nil`,
    ]),
  ];
}

function fillId(holder: string, { wireName, hasPresence }: Field): string[] {
  const id = wireField(wireName);
  return block(`if ${holder}.Get${id}() == "" {`, [`${holder}.${id} = ${hasPresence ? 'Ptr(rand.Text())' : 'rand.Text()'}`]);
}

function iterator({ name, request, response, pages }: Call): string[][] {
  if (pages === undefined) return [];
  const [single, items, token] = [exported(name), typeOf(pages.items, response), exported(pages.token.name)];
  const parameters = `ctx context.Context, request ${exported(request.name)}`;
  const fetch = [
    'next := request',
    `next.${token} = token`,
    `page, err := client.${single}(ctx, next)`,
    `return page.${exported(pages.items.name)}, page.${exported(pages.nextToken.name)}, err`,
  ];
  return [
    [
      `// ${single}All iterates over all pages of [Client.${single}], and fetches each when it is needed. An error ends it.`,
      ...block(
        `func (client Client) ${single}All(${parameters}) iter.Seq2[${items.slice(2)}, error] {`,
        block(`return allPages(request.${token}, func(token string) (${items}, string, error) {`, fetch, '})'),
      ),
    ],
  ];
}

function streamMethod({ name, doc, path, request, response, items }: Stream): string[] {
  const [list, answer] = [typeOf(items, response), `*${wireType(response.wire)}`];
  const head = `func (client Client) ${exported(name)}(ctx context.Context, request ${exported(request.name)})`;
  return [
    ...docComment(exported(name), [...doc, '', 'It reconnects, and continues where it was. An error ends it.'], true),
    ...block(`${head} iter.Seq2[${list.slice(2)}, error] {`, [
      'c := client.converter(ctx)',
      ...block(
        `return allResponses(c, "${path}", request.toWire(c), func(answer ${answer}) ${list} {`,
        [`return ${camel(response.name)}From(c, answer).${exported(items.name)}`],
        '})',
      ),
    ]),
  ];
}

function bulkMethod({ name, request, response, bulk }: Call): string[][] {
  if (bulk === undefined) return [];
  const [single, token] = [exported(name), `request.${exported(bulk.token.name)}`];
  const page = [
    `page, err := client.${single}(ctx, request)`,
    ...bulk.counts.map((count) => `sum.${exported(count.name)} += page.${exported(count.name)}`),
    ...block(`if ${token} = page.${exported(bulk.nextToken.name)}; err != nil || ${token} == "" {`, ['return sum, err']),
  ];
  const head = `func (client Client) ${single}All(ctx context.Context, request ${exported(request.name)})`;
  return [
    [
      `// ${single}All repeats [Client.${single}] for all pages, and adds up the counts. With an error, it returns those so far.`,
      ...block(`${head} (sum ${exported(response.name)}, err error) {`, block('for {', page)),
    ],
  ];
}

function struct(message: Message): string[] {
  const fields = message.fields.map((field) => {
    const isUnsaid = field.isRequired && message.isSent && !field.doc.join().includes('Required');
    return [...comment([...field.doc, ...(isUnsaid ? ['Required.'] : [])]), `${exported(field.name)} ${typeOf(field, message)}`];
  });
  const name = exported(message.name);
  return [...docComment(name, message.doc), ...block(`type ${name} struct {`, spaced([['_ extensible'], ...fields]))];
}

function enumType({ name, doc, values }: Enum): string[] {
  const type = exported(name);
  const constants = values
    .filter((value) => value.name !== 'unspecified')
    .map((value) => [...comment(value.doc), `${type}${exported(value.name)} ${type} = "${value.name.replaceAll('_', '-')}"`]);
  return [...docComment(type, doc), `type ${type} string`, '', ...block('const (', spaced(constants), ')')];
}

function unrepeatable(calls: readonly Call[]): string[] {
  const paths = calls.filter(({ idempotent }) => !idempotent).map(({ path }) => `"${path}",`);
  return ['// unrepeatable are the calls that the contract does not mark as idempotent.', ...block('var unrepeatable = []string{', paths)];
}
