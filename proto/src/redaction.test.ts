/** The broker redacts texts of any sender on its only thread, and some of them twice. */
import { expect, test } from 'vitest';
import { withoutCredentials } from './redaction.ts';

const PIECES = ['a', 'a:', '://a:', 'jdbc:oracle:a:', 'bearer ', 'token=', 'token: ', 'token="', 'cookie=a; ', 'pass=1', '\\', ' ', '['];

test.each(PIECES)('a long run of %j hides no credential behind it', (piece) => {
  const long = piece.repeat(90_000 / piece.length);
  for (const start of ['', 'a', 'bearer', '://'])
    expect(withoutCredentials(`${start}${long}\n"" \n redis://:s3cr3t@db`)).not.toContain('s3cr3t');
});

test.each(['redis://:a@db', 'Authorization: Bearer a1', '{"token":"a b"}', 'Cookie: a=1; b=2', 'password=a&b=c'])(
  'a second pass over %j changes nothing',
  (text) => {
    const once = withoutCredentials(text);
    expect([once.includes('[redacted]'), withoutCredentials(once)]).toEqual([true, once]);
  },
);

test.each(['AAaPin==', 'AA+Token123='])('a sealed text with the content %s stays whole', (data) => {
  const text = JSON.stringify({ 'millrace:codec': { v: 1, type: 'bytes', subject: '17', key: '1', data } });
  expect(withoutCredentials(text)).toBe(text);
});
