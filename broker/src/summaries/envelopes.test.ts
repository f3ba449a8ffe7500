/** The labels of envelopes in whole and cut texts. */
import { expect, test } from 'vitest';
import { withEnvelopeLabels } from './envelopes.ts';

const envelope = (fields: object): string => JSON.stringify({ 'millrace:codec': { v: 1, ...fields } });

test.each([
  [`{"a":[${envelope({ subject: 'x"}', data: 'AA==' })},1]}`, '{"a":[<sealed "x\\"}" 0>,1]}'],
  [envelope({ subject: '17', size: 9 }), '<sealed and stored "17" 9>'],
  [envelope({ size: 9 }), '<stored  9>'],
  [envelope({ data: 'AA==' }), '<binary  0>'],
  [envelope({ subject: '17', data: 'AAAAAAAA' }).slice(0, -6), '<sealed "17" 0>'],
  [envelope({ data: 'AAAAAAAA' }).slice(0, -6), '<cut  0>'],
  [JSON.stringify(envelope({})), JSON.stringify(envelope({}))],
  ['{"millrace:codec~":{"v":1}}', '{"millrace:codec~":{"v":1}}'],
])('%s is shown as %s', (json, shown) => {
  expect(withEnvelopeLabels(json, ({ form, subject, bytes }) => `${form} ${subject} ${bytes}`)).toBe(shown);
});
