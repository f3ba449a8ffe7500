/** Writes `millrace.api`: a method with keyword arguments for each call, frozen dataclasses, and enums as literal strings. */
import type { Call, Doc, Emitter, Enum, Field, Message, Model, Stream } from '../model.ts';
import { GENERATED, snake } from '../text.ts';
import { blockingFiles } from './python/blocking.ts';
import { attribute, docstring, identifier, indented, itemType, parameter } from './python/fields.ts';
import { callConstantOf, callTable, enumTable, messageTable, resultOf, wireImports } from './python/tables.ts';

const HEAD = `# ${GENERATED}
"""All calls of the contract, as \`Client.api\` has them, and their types."""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import AsyncIterator, Sequence
from datetime import datetime, timedelta
from typing import Any, Literal

from millrace._caller import LEFT_OUT, Call, Caller, Field, Shape, items_of, sum_of
from millrace._connection import Method
from millrace._time import Duration
from millrace._values import Record`;

const API_HEAD = `class Api:
    """\`Client.api\`. A failed call raises \`MillraceError\`, and is repeated only when that is safe.

    A duration is seconds or a \`timedelta\`, and a \`datetime\` needs a time zone. Variables pass the codec.
    """

    def __init__(self, caller: Caller) -> None:
        self._caller = caller`;

export const emitter: Emitter = {
  methodName,
  emit(model) {
    const classes = classesOf(model);
    const names = ['Api', ...[...model.enums, ...classes].map(({ name }) => name)].toSorted();
    const blocks = [
      [HEAD, ...wireImports(model), '', '__all__ = [', ...indented(names.map((name) => `"${name}",`)), ']'],
      ...model.enums.map(literal),
      ...classes.map((message) => dataclass(message, model.calls)),
      [
        API_HEAD,
        ...indented(model.calls.flatMap((call) => [...method(call), ...iterator(call), ...bulkMethod(call)])),
        ...indented(model.streams.flatMap(streamMethod)),
      ],
      [...model.enums.flatMap(enumTable), ...classes.flatMap(messageTable), ...[...model.calls, ...model.streams].flatMap(callTable)],
    ];
    const content = `${blocks.map((lines) => lines.join('\n')).join('\n\n\n')}\n`;
    return [{ path: 'src/millrace/api.py', content }, ...blockingFiles(content)];
  },
};

function methodName(call: Call): string {
  return identifier(snake(call.name));
}

/** The fields of a request are parameters, and an empty response is None. */
function classesOf({ messages }: Model): readonly Message[] {
  const parts = new Set(messages.flatMap(({ fields }) => fields.flatMap(({ type }) => (type.kind === 'message' ? type.message.name : []))));
  return messages.filter(({ name, isReceived, fields }) => parts.has(name) || (isReceived && fields.length > 0));
}

function literal({ name, doc, values }: Enum): string[] {
  const words = new Set([...values.map((value) => `"${value.name}"`), '"unknown"']);
  const meanings = [...values.flatMap((value) => entry(value.name, value.doc)), 'unknown: A value of a newer broker. It cannot be sent.'];
  return [`${name} = Literal[${[...words].join(', ')}]`, ...docstring([...doc, '', ...meanings])];
}

function dataclass(message: Message, calls: readonly Call[]): string[] {
  // A bulk call must tell a condition that was left out from one whose value is missing.
  const isFilter = calls.some(({ selection }) => selection?.filter === message);
  const declared = (field: Field) => (isFilter ? attribute(field, message).replace(/ = .*/, ' = LEFT_OUT') : attribute(field, message));
  const attributes = message.fields.flatMap((field) => [declared(field), ...docstring(field.doc)]);
  // Without a docstring, `dataclass` makes one from the signature at each import.
  const doc = docstring(message.doc.length > 0 ? message.doc : [`\`${message.wire.path.join('.')}\` of the contract.`]);
  return ['@dataclasses.dataclass(frozen=True, kw_only=True)', `class ${message.name}:`, ...indented([...doc, '', ...attributes])];
}

function method(call: Call): string[] {
  const { fields } = call.request;
  const described = fields.flatMap(({ name, doc }) => entry(identifier(name), doc));
  const doc = [...call.doc, ...(described.length > 0 ? ['', 'Args:', ...indented(described)] : [])];
  const values = [callConstantOf(call), ...fields.map(({ name }) => identifier(name))].join(', ');
  const body = [...docstring(doc), `return await self._caller.call(${values})`];
  return ['', ...signature(`async def ${methodName(call)}`, fields, resultOf(call)), ...indented(body)];
}

/** `list_runs` has `iter_runs`, and `search_jobs` has `iter_search_jobs`: a list and a search of one thing must not collide. */
function iterator(call: Call): string[] {
  if (call.pages === undefined) return [];
  const { items, token, nextToken } = call.pages;
  const name = methodName(call);
  const { fields, fetch } = pageFetch(call, token);
  const body = [
    ...docstring([`Iterates over the \`${items.name}\` of all pages of \`${name}\`. Each page is fetched when it is needed.`]),
    `return items_of(${fetch}, "${identifier(items.name)}", "${token.name}", "${nextToken.name}")`,
  ];
  const head = `def iter_${name.replace(/^list_/, '')}`;
  return ['', ...signature(head, fields, `AsyncIterator[${itemType(items.type, true)}]`), ...indented(body)];
}

function streamMethod(stream: Stream): string[] {
  const { request, items } = stream;
  const doc = [...stream.doc, '', 'It reconnects, and continues where it was.'];
  const values = [callConstantOf(stream), `"${identifier(items.name)}"`, ...request.fields.map(({ name }) => identifier(name))];
  const body = [...docstring(doc), `return self._caller.stream(${values.join(', ')})`];
  return ['', ...signature(`def ${methodName(stream)}`, request.fields, `AsyncIterator[${itemType(items.type, true)}]`), ...indented(body)];
}

function bulkMethod(call: Call): string[] {
  if (call.bulk === undefined) return [];
  const { counts, token, nextToken } = call.bulk;
  const { fields, fetch } = pageFetch(call, token);
  const names = [token, nextToken, ...counts].map(({ name }) => `"${identifier(name)}"`).join(', ');
  const body = [
    ...docstring([`Repeats \`${methodName(call)}\` for all pages, and adds up the counts.`]),
    `return await sum_of(${fetch}, ${names})`,
  ];
  return ['', ...signature(`async def ${methodName(call)}_all`, fields, resultOf(call)), ...indented(body)];
}

/** The parameters of a method for all pages, and a function that takes only the token. */
function pageFetch(call: Call, token: Field): { readonly fields: readonly Field[]; readonly fetch: string } {
  const fields = call.request.fields.filter((field) => field.name !== token.name);
  const passed = [`self.${methodName(call)}`, ...fields.map((field) => `${identifier(field.name)}=${identifier(field.name)}`)];
  return { fields, fetch: `functools.partial(${passed.join(', ')})` };
}

function signature(head: string, fields: readonly Field[], result: string): string[] {
  const required = fields.filter(({ isRequired }) => isRequired).map(parameter);
  const others = fields.filter(({ isRequired }) => !isRequired).map(parameter);
  const parameters = ['self', ...required, ...(others.length > 0 ? ['*', ...others] : [])];
  return [`${head}(`, ...indented(parameters.map((one) => `${one},`)), `) -> ${result}:`];
}

function entry(name: string, [first, ...rest]: Doc): string[] {
  return first === undefined ? [] : [`${name}: ${first}`, ...indented(rest)];
}
