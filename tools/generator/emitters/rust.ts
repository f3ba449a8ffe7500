/** Writes the module `api` of the Rust crate. Its hand-written part is in clients/rust/src/api. */
import type { Call, Emitter, Field, Selection, Stream } from '../model.ts';
import { GENERATED, prefixed, snake } from '../text.ts';
import { conversions } from './rust/conversions.ts';
import { constantOf, rpcOf } from './rust/rpcs.ts';
import { block, docOf, identifier, itemType } from './rust/syntax.ts';
import { enumOf, structOf } from './rust/types.ts';

export const emitter: Emitter = {
  methodName: (call) => snake(call.name),
  emit(model) {
    const methods = model.calls
      .flatMap((call) => [...methodOf(call), ...pagerOf(call), ...bulkMethodOf(call)])
      .concat(model.streams.flatMap(streamMethodOf));
    return [
      file('types', [
        'use std::time::{Duration, SystemTime};',
        'use super::Json;',
        ...model.enums.flatMap(enumOf),
        ...model.messages.flatMap((message) => structOf(message, model.calls)),
      ]),
      file('conversions', [
        'use super::parts::{Parts, Visit};',
        'use super::wire::{FromWire, IntoWire, one_of};',
        'use super::types::*;',
        'use crate::{Error, contract};',
        ...conversions(model),
      ]),
      file('rpcs', ['use crate::client::Rpc;', 'use crate::contract;', ...[...model.calls, ...model.streams].flatMap(rpcOf)]),
      file('calls', [
        'use super::types::*;',
        'use super::{Api, Items, rpcs};',
        'use crate::Error;',
        '',
        ...block("impl<'a> Api<'a>", methods.slice(1)),
      ]),
    ];
  },
};

function file(name: string, lines: readonly string[]) {
  const head = [`// ${GENERATED}`, '#![allow(missing_docs, deprecated, clippy::all, rustdoc::all)]', ''];
  return { path: `src/api/generated/${name}.rs`, content: [...head, ...lines, ''].join('\n') };
}

function methodOf(call: Call): string[] {
  const { request, response, requestId, batch, wait, selection } = call;
  const rpc = [
    `rpcs::${constantOf(call)}`,
    requestId ? withId('request', requestId) : '',
    wait ? `.waiting_or(request.${identifier(wait.field.name)}, ${wait.defaultMs})` : '',
  ];
  const parameter = `${requestId || batch ? 'mut ' : ''}request: ${request.name}`;
  return [
    '',
    ...docOf(call.doc),
    ...block(`pub async fn ${snake(call.name)}(self, ${parameter}) -> Result<${response.name}, Error>`, [
      ...(selection ? [listCheckOf(selection)] : []),
      `let rpc = ${rpc.join('')};`,
      ...(batch
        ? [`let rpc = request.${identifier(batch.items.name)}.iter_mut().fold(rpc, |rpc, item| rpc${withId('item', batch.requestId)});`]
        : []),
      'self.send(rpc, request).await',
    ]),
  ];
}

function listCheckOf({ field, filter }: Selection): string {
  const found = field.isRequired ? 'empty_list()' : `as_ref().and_then(${filter.name}::empty_list)`;
  return `Self::check_list(request.${identifier(field.name)}.${found})?;`;
}

function withId(holder: string, { name, hasPresence }: Field): string {
  return `.with_id(&mut ${holder}.${name}${hasPresence ? '.get_or_insert_default()' : ''})`;
}

function pagerOf({ name, request, pages }: Call): string[] {
  if (pages === undefined) return [];
  const { items, token, nextToken } = pages;
  const text = (path: string, hasPresence: boolean) => (hasPresence ? `${path}.unwrap_or_default()` : path);
  return [
    '',
    `/// The \`${items.name}\` of all pages of [\`${snake(name)}\`](Self::${snake(name)}). A page is fetched when it is needed.`,
    ...block(`pub fn ${snake(name)}_all(self, request: ${request.name}) -> Items<'a, ${itemType(items.type)}>`, [
      `Items::new(${text(`request.${token.name}.clone()`, token.hasPresence)}, move |token| {`,
      ...prefixed('    ', [
        `let page = self.${snake(name)}(request.clone().${token.name}(token));`,
        `async { page.await.map(|page| (page.${identifier(items.name)}, ${text(`page.${nextToken.name}`, nextToken.hasPresence)})) }`,
      ]),
      '})',
    ]),
  ];
}

function streamMethodOf(stream: Stream): string[] {
  const { name, doc, request, response, items } = stream;
  return [
    '',
    ...docOf([...doc, '', 'It reconnects, and continues where it was.']),
    ...block(`pub fn ${snake(name)}(self, request: ${request.name}) -> Items<'a, ${itemType(items.type)}>`, [
      `let items_of = |response: ${response.name}| response.${identifier(items.name)};`,
      `self.stream(rpcs::${constantOf(stream)}, request, |request, last| request.after.clone_from(&last.cursor), items_of)`,
    ]),
  ];
}

function bulkMethodOf({ name, request, response, bulk }: Call): string[] {
  if (bulk === undefined) return [];
  const single = snake(name);
  return [
    '',
    `/// Repeats [\`${single}\`](Self::${single}) for all pages, and adds up the counts.`,
    ...block(`pub async fn ${single}_all(self, mut request: ${request.name}) -> Result<${response.name}, Error>`, [
      `let mut sum = self.${single}(request.clone()).await?;`,
      ...block(`while !sum.${bulk.nextToken.name}.is_empty()`, [
        `request.${bulk.token.name} = sum.${bulk.nextToken.name};`,
        `let page = self.${single}(request.clone()).await?;`,
        ...bulk.counts.map((count) => `sum.${identifier(count.name)} += page.${identifier(count.name)};`),
        `sum.${bulk.nextToken.name} = page.${bulk.nextToken.name};`,
      ]),
      'Ok(sum)',
    ]),
  ];
}
