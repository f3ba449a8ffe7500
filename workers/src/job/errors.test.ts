/**
 * Errors of handlers are recognised by their shape, because a program may load this package twice:
 * as an ES module and as CommonJS.
 */
import { runInNewContext } from 'node:vm';
import { expect, test, vi } from 'vitest';
import { BpmnError, messageOf, NonRetryable, Retryable } from './errors.ts';
import { outcome, outcomeOfError } from './outcome.ts';

test('errors of another copy of the package choose the outcome, too', async () => {
  vi.resetModules();
  const other = await import('./errors.ts');
  expect(other.BpmnError).not.toBe(BpmnError);
  const thrown = new other.BpmnError('NO_ADDRESS', 'where to?', { variables: { a: 1 } });
  expect(BpmnError.is(thrown)).toBe(true);
  expect(outcomeOfError(thrown)).toMatchObject({ kind: 'error', code: 'NO_ADDRESS', message: 'where to?', variables: { a: 1 } });
  expect(outcomeOfError(new other.Retryable('down', { backoff: '10s' }))).toMatchObject({
    kind: 'fail',
    backoff: '10s',
    retries: undefined,
  });
  expect(outcomeOfError(new other.NonRetryable('never'))).toMatchObject({ kind: 'fail', retries: 0 });
});

test('each knows its own kind, whatever name a subclass has, and nothing else', () => {
  class CardRefused extends BpmnError {
    constructor() {
      super('CARD_REFUSED');
      Object.assign(this, { name: 'CardRefused' });
    }
  }
  expect(outcomeOfError(new CardRefused())).toMatchObject({ kind: 'error', code: 'CARD_REFUSED' });
  const named = (name: string) => Object.assign(new Error('x'), { name });
  expect([BpmnError.is(named('BpmnError')), Retryable.is(named('Retryable')), NonRetryable.is(new Error('x'))]).toEqual([
    false,
    false,
    false,
  ]);
  expect(BpmnError.is({ name: 'BpmnError', code: 'X' })).toBe(false);
});

test('anything thrown has a text', () => {
  expect(messageOf(new Error(''))).toBe('Error');
  expect(messageOf('plain')).toBe('plain');
  expect(messageOf(Symbol('sign'))).toContain('sign');
  expect(messageOf(Object.create(null))).toContain('{}');
});

test("errors of another realm are errors, as Node's own are in Jest", () => {
  const thrown: unknown = runInNewContext(`Object.assign(new Error('ENOENT: no such file'), { code: 'ENOENT' })`);
  expect(thrown instanceof Error).toBe(false);
  expect(messageOf(thrown)).toBe('ENOENT: no such file');
  expect(outcomeOfError(thrown)).toMatchObject({ kind: 'fail', message: 'ENOENT: no such file', cause: thrown });
  const refused: unknown = runInNewContext(`Object.assign(new Error('no'), { name: 'BpmnError', code: 'CARD_REFUSED' })`);
  expect(outcomeOfError(refused)).toMatchObject({ kind: 'error', code: 'CARD_REFUSED' });
});

test('variables at the wrong place of an error are refused with the right one', () => {
  const wrong = { why: 'poor' } as object;
  const remedy =
    /^Expected only options of (BpmnError|Retryable|NonRetryable) \(variables, cause.*\), but got 'why'\. Variables .*\{ variables: \{ \.\.\. \} \}$/;
  expect(() => new BpmnError('NO', 'msg', wrong)).toThrow(remedy);
  expect(() => new Retryable('msg', wrong)).toThrow(remedy);
  expect(() => new NonRetryable('msg', wrong)).toThrow(remedy);
  expect(() => outcome.fail('msg', wrong)).toThrow("but got 'why'");
  expect(new BpmnError('NO', 'msg', { variables: wrong, cause: 'x' })).toMatchObject({ variables: wrong, cause: 'x' });
});

test('a failure says what was thrown, whatever it is', () => {
  const said = (thrown: unknown) => outcomeOfError(thrown);
  const circle: Record<string, unknown> = {};
  circle['self'] = circle;
  const texts: readonly (readonly [unknown, string])[] = [
    [{ code: 7, message: 'disk full' }, 'disk full (code 7)'],
    [{ message: 'disk full' }, 'disk full'],
    [{ code: 7 }, 'Expected an Error to be thrown, but got {"code":7}'],
    [{ total: 12n }, 'Expected an Error to be thrown, but got {"total":12}'],
    [circle, 'Expected an Error to be thrown, but got a value of type object'],
    ['disk full', 'disk full'],
    ['', "Expected an Error to be thrown, but got ''"],
    [null, 'Expected an Error to be thrown, but got null'],
    [undefined, 'Expected an Error to be thrown, but got undefined'],
    [7, 'Expected an Error to be thrown, but got 7'],
  ];
  for (const [thrown, message] of texts) expect(said(thrown)).toMatchObject({ kind: 'fail', message, cause: thrown });
});

test('a failure names the causes of an error as far as they say more', () => {
  const refused = Object.assign(new AggregateError([], ''), { code: 'ECONNREFUSED' });
  const fetchFailed = new TypeError('fetch failed', { cause: refused });
  expect(outcomeOfError(fetchFailed)).toMatchObject({ message: 'fetch failed. Cause: AggregateError (code ECONNREFUSED)' });
  expect(outcomeOfError(new Retryable('The carrier is down.', { cause: fetchFailed }))).toMatchObject({
    message: 'The carrier is down. Cause: fetch failed. Cause: AggregateError (code ECONNREFUSED)',
  });
  expect(outcomeOfError(new NonRetryable('no order', { cause: { code: 7 } }))).toHaveProperty(
    'message',
    expect.stringContaining('{"code":7}'),
  );
  expect(outcomeOfError(new Error('CompleteJob: busy', { cause: new Error('14 UNAVAILABLE: busy') }))).toHaveProperty(
    'message',
    'CompleteJob: busy',
  );
  const endless = new Error('again and');
  endless.cause = new Error('again', { cause: endless });
  expect(outcomeOfError(endless)).toHaveProperty('message', 'again and');
});
