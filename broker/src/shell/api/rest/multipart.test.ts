/** Forms are read as browsers and the clients of Camunda send them. */
import { expect, test } from 'vitest';
import { readForm } from './multipart.ts';

const form = (...parts: readonly (readonly string[])[]): Buffer =>
  Buffer.from([...parts.flatMap((part) => ['--limit', ...part]), '--limit--', ''].join('\r\n'), 'latin1');
const names = (body: Buffer, contentType = 'multipart/form-data; boundary=limit'): unknown[] =>
  readForm(body, contentType).map(({ name, fileName, content }) => [name, fileName, content.toString()]);
const disposition = (rest: string): string => `Content-Disposition: form-data; name="resources"; ${rest}`;

test('a file name comes as UTF-8, or in the extended form', () => {
  const body = form(
    [disposition(`filename="${Buffer.from('größe.bpmn').toString('latin1')}"`), 'Content-Type: text/xml', '', '<a/>'],
    [disposition("filename*=UTF-8''%E4%B8%AD.bpmn"), '', '<b/>'],
    ['Content-Disposition: form-data; name="tenantId"', '', '<default>'],
  );
  expect(names(body)).toEqual([
    ['resources', 'größe.bpmn', '<a/>'],
    ['resources', '中.bpmn', '<b/>'],
    ['tenantId', undefined, '<default>'],
  ]);
});

test('the Java client declares ISO-8859-1, and quotes the extended form', () => {
  const body = form(
    [disposition('filename="gr\xf6\xdfe.bpmn"'), '', '<a/>'],
    [disposition(`filename="gr\xf6\xdfe-?.bpmn"; filename*="UTF-8''gr%C3%B6%C3%9Fe-%E4%B8%AD.bpmn"`), '', '<b/>'],
  );
  expect(names(body, 'multipart/form-data; charset=ISO-8859-1; boundary=limit')).toEqual([
    ['resources', 'größe.bpmn', '<a/>'],
    ['resources', 'größe-中.bpmn', '<b/>'],
  ]);
});

test('line breaks in a file belong to the file', () => {
  expect(names(form([disposition('filename="a"'), '', 'one\r\n--limi\r\n\r\n']))).toEqual([['resources', 'a', 'one\r\n--limi\r\n\r\n']]);
});

test.each([
  ['no boundary', Buffer.from('x'), 'application/json', 'use multipart/form-data'],
  ['no end', form([disposition('filename="a"'), '', 'x']).subarray(0, -12), 'multipart/form-data; boundary=limit', 'ends early'],
  ['undeclared Latin-1', form([disposition('filename="\xf6"'), '', 'x']), 'multipart/form-data; boundary=limit', "no text in 'utf-8'"],
  ['no name', form(['Content-Type: text/plain', '', 'x']), 'multipart/form-data; boundary="limit"', 'has no name'],
])('a form with %s is refused', (_, body, contentType, problem) => {
  expect(() => readForm(body, contentType)).toThrow(problem);
});
