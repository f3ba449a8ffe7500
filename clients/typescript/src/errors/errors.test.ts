/** What everything that can be thrown becomes. */
import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { isTooLarge, MillraceError } from './errors.ts';

describe('MillraceError', () => {
  it('is known by its shape, from whatever copy of the package', () => {
    const foreign = { name: 'MillraceError', code: 'NOT_FOUND', retryable: false, details: {}, message: '' };
    expect(MillraceError.is(foreign)).toBe(true);
    expect(MillraceError.from(foreign)).toBe(foreign);
    expect([null, undefined, 'x', new Error('x'), { name: 'MillraceError' }].map(MillraceError.is)).toEqual([
      false,
      false,
      false,
      false,
      false,
    ]);
  });

  it('has the typed reason of a status, which counts before its text', () => {
    const bytes = Buffer.from(
      'CAgSD2xhcmdlciB0aGFuIG1heBpfCih0eXBlLmdvb2dsZWFwaXMuY29tL2dvb2dsZS5ycGMuRXJyb3JJbmZvEjMKDFJBVEVfTElNSVRFRBIMbWlsbHJhY2UuZGV2GhUKDHJldHJ5QWZ0ZXJNcxIFNjEyNTAaNQoodHlwZS5nb29nbGVhcGlzLmNvbS9nb29nbGUucnBjLlJldHJ5SW5mbxIJCgcIPRCA5Zp3',
      'base64',
    );
    const from = (details: Buffer): MillraceError =>
      MillraceError.from(Object.assign(new Error(), { code: 8, details: 'larger than max', metadata: { get: () => [details] } }));
    expect(from(bytes)).toMatchObject({ retryable: true, details: { typedReason: 'RATE_LIMITED', retryAfterMs: 61_250 } });
    expect(from(bytes.subarray(0, 30))).toMatchObject({ retryable: false, details: { typedReason: 'MESSAGE_TOO_LARGE' } });
  });

  it('is made of a gRPC status', () => {
    const status = Object.assign(new Error('14 UNAVAILABLE: gone'), { code: 14, details: 'gone' });
    const error = MillraceError.from(status, { method: 'Topology', address: 'a:1' });
    expect(error).toMatchObject({
      code: 'UNAVAILABLE',
      retryable: true,
      details: { method: 'Topology', address: 'a:1', reason: 'gone' },
      cause: status,
    });
    expect(error.message).toBe('Topology UNAVAILABLE: gone');
    expect(MillraceError.from(Object.assign(new Error(), { code: 99, details: '' })).code).toBe('UNKNOWN');
  });

  it('explains an HTTP status as the answer of a proxy, and knows a refusal for size', () => {
    const answered = (http: number, code: number) =>
      MillraceError.from(Object.assign(new Error(), { code, details: `Received HTTP status code ${http}` }), { requestBytes: 1_500_748 });
    const tooLarge = answered(413, 2);
    expect(tooLarge).toMatchObject({ code: 'RESOURCE_EXHAUSTED', retryable: false });
    expect(tooLarge.message).toMatch(/1500748 bytes.*HTTP status 413.*client_max_body_size/);
    expect(isTooLarge(tooLarge)).toBe(true);
    expect(answered(401, 16)).toMatchObject({ code: 'UNAUTHENTICATED', retryable: false });
    for (const http of [502, 503, 504]) {
      expect(answered(http, 14)).toMatchObject({ code: 'UNAVAILABLE', retryable: true });
      expect(answered(http, 14).message).toContain(`A proxy answered for the gateway with HTTP status ${http}`);
    }
    expect(answered(418, 2).message).toBe('UNKNOWN: Received HTTP status code 418');
  });

  it('says that a call of jobs or schedules needs Millrace, and leaves other calls as they are', () => {
    const lacking = (path: string) =>
      MillraceError.from(Object.assign(new Error(), { code: 12, details: `The server does not implement the method ${path}` })).message;
    expect(lacking('/millrace.v1.Jobs/EnqueueJob')).toContain('Only Millrace');
    expect(lacking('/millrace.v1.Partitions/RemovePartitions')).not.toContain('Only Millrace');
  });

  it('says what to do about a message that is too large, in each direction', () => {
    const refused = (details: string) => MillraceError.from(Object.assign(new Error(), { code: 8, details }));
    const request = refused('gRPC message exceeds maximum size 4194304: 5000024');
    expect(request.message).toContain('4194304: 5000024. The gateway accepts no larger request: store large data elsewhere');
    const answer = refused('Received message larger than max (17000000 vs 16777216)');
    expect(answer.message).toContain('(17000000 vs 16777216). The client accepts no larger answer');
    expect(answer.message).toContain('messageBytesMax');
    expect([request, answer].map((error) => [isTooLarge(error), error.retryable])).toEqual([
      [true, false],
      [true, false],
    ]);
  });

  it('reads errors of another realm as errors', () => {
    const foreign: unknown = runInNewContext("Object.assign(new Error('ENOENT: no such file'), { code: 'ENOENT' })");
    expect(foreign).not.toBeInstanceOf(Error);
    expect(MillraceError.from(foreign)).toMatchObject({ code: 'UNKNOWN', message: 'UNKNOWN: ENOENT: no such file' });
  });

  it('is made of anything else', () => {
    expect(MillraceError.from('text')).toMatchObject({ code: 'UNKNOWN', details: { reason: 'text' }, retryable: false });
    expect(MillraceError.from(new DOMException('stop', 'AbortError'))).toMatchObject({ code: 'CANCELLED' });
    expect(MillraceError.from(Object.assign(new Error('ENOENT'), { code: 'ENOENT' }))).toMatchObject({ code: 'UNKNOWN' });
  });

  it('keeps what is known when details are added', () => {
    const error = new MillraceError('NOT_FOUND', 'm', { details: { method: 'A' }, cause: 'c' });
    const more = MillraceError.from(error, { method: 'B', attempts: 2 });
    expect(more).toMatchObject({ details: { method: 'A', attempts: 2 }, cause: 'c', stack: error.stack });
  });
});

it('a call for which no connection stood was not written', () => {
  const failure = (details: string) => MillraceError.from(Object.assign(new Error(details), { code: 14, details })).details.notWritten;
  expect(failure('No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:1. Resolution note: ')).toBe(true);
  expect(failure('Name resolution failed for target dns:gateway:26500')).toBe(true);
  expect(failure('Connection dropped')).toBeUndefined();
});
