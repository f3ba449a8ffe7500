/** What the web page sends for a form, against what the form library submits. */
import { expect, test } from 'vitest';
import { envelopesIn, formVariables, openingVariables, PartOfEnvelope } from '../../../packages/page/src/parts/form-variables.ts';

const before = {
  customer: { id: 7, name: 'Ada', phones: ['1'] },
  lines: [
    { article: 'A1', amount: 2 },
    { article: 'A2', amount: 5 },
  ],
  note: 'x',
};

test('an object keeps the members that the form does not show', () => {
  const now = { ...before, customer: { ...before.customer, name: 'Eve' } };
  expect(formVariables({ customer: { name: 'Eve' } }, before, now)).toEqual({ customer: { id: 7, name: 'Eve', phones: ['1'] } });
});

test('a row keeps them, too, when the row before it was removed', () => {
  const now = { ...before, lines: [{ article: 'A2', amount: 6 }, { amount: 1 }] };
  const given = { lines: [{ amount: 6 }, { amount: 1 }] };
  expect(formVariables(given, before, now)).toEqual({ lines: [{ article: 'A2', amount: 6 }, { amount: 1 }] });
});

test('a list whose last row was removed is empty', () => {
  expect(formVariables({ note: 'x' }, before, { ...before, lines: [] })).toEqual({ note: 'x', lines: [] });
  const now = { ...before, customer: { id: 7, name: 'Ada', phones: [] } };
  expect(formVariables({ customer: { name: 'Ada' } }, before, now)).toEqual({ customer: { id: 7, name: 'Ada', phones: [] } });
});

test('an object that was chosen instead of another has its own members only', () => {
  const now = { tariff: { id: 2 } };
  expect(formVariables({ tariff: { id: 2 } }, { tariff: { id: 1, discount: 5 } }, now)).toEqual({ tariff: { id: 2 } });
});

const sealed = (data: string): object => ({ 'millrace:codec': { subject: '17', data } });
const secret = { iban: sealed('A'), payee: { name: 'Ada', iban: sealed('B') }, parts: [{ iban: sealed('C') }, { iban: sealed('D') }] };

test.each([[''], [null], [false], [[]], [[{ amount: null }]], [{ bank: '' }]])(
  'a field that is left as %j keeps its sealed value',
  (iban) => {
    const opened = openingVariables(secret);
    const now = { ...opened, iban, payee: { ...(opened['payee'] as object), iban } };
    expect(formVariables({ iban, payee: { iban } }, opened, now)).toEqual({ iban: secret.iban, payee: secret.payee });
  },
);

test('a sealed value moves with its row, and what a person enters replaces it', () => {
  const opened = openingVariables(secret);
  const [, second] = opened['parts'] as readonly object[];
  const now = { ...opened, iban: 'DE02', parts: [{ ...second, iban: '' }, { iban: '' }] };
  const given = { iban: 'DE02', parts: [{ iban: '' }, { iban: '' }] };
  expect(formVariables(given, opened, now)).toEqual({ iban: 'DE02', parts: [{ iban: sealed('D') }, { iban: '' }] });
  expect(envelopesIn(secret).map(([, value]) => value)).toEqual(['A', 'B', 'C', 'D'].map(sealed));
});

test('a part of a sealed object or list does not replace all of it', () => {
  const opened = openingVariables(secret);
  const now = { ...opened, iban: { ...secret.iban, bank: 'Nord' } };
  expect(() => formVariables({ iban: { bank: 'Nord' } }, opened, now)).toThrow(PartOfEnvelope);
  expect(() => formVariables({ iban: [{ amount: 1 }] }, opened, { ...opened, iban: [{ amount: 1 }] })).toThrow(PartOfEnvelope);
});
