/** Any texts survive the way through one line. */
import { expect, test } from 'vitest';
import { commaList, readCommaList } from './comma-list.ts';

test.each([
  ['a, b ,c', ['a', 'b', 'c']],
  ['a,,', ['a', '', '']],
  ['"Smith, Ada" , 5" disk,C:\\x', ['Smith, Ada', '5" disk', 'C:\\x']],
  ['"open,b', ['"open', 'b']],
])('%s is read', (text, values) => expect(readCommaList(text)).toEqual(values));

test('all pairs of awkward values are read as they were written', () => {
  const awkward = ['a', ',', '"', '""', '","', ' a', 'a ', 'a"', '"a"', 'a,"b', '\u00a0'];
  for (const one of awkward)
    for (const other of awkward)
      for (const separator of [',', ', ']) expect(readCommaList(commaList([one, other], separator))).toEqual([one, other]);
});
