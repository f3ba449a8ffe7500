/** Keys there and back, and what is no key. */
import * as fc from 'fast-check';
import { describe, expect, expectTypeOf, it } from 'vitest';
import { type JobKey, key, keyFromWire, keyToWire, type ProcessInstanceKey } from './keys.ts';

describe('keys', () => {
  it('bring every 64-bit integer there and back', async () => {
    await fc.assert(fc.property(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }), (value) => keyToWire(keyFromWire(value)) === value));
  });

  it.each(['', 'abc', '1.5', '9223372036854775808', '-9223372036854775809', '0x10', ' 1', 2251799813685249, null, undefined])(
    'refuse %s',
    (value) => {
      expect(() => keyToWire(value as never)).toThrow(expect.objectContaining({ code: 'INVALID_ARGUMENT' }));
    },
  );

  it('take digits and bigint from elsewhere', () => {
    expect(key('007')).toBe('7');
    expect(key(2251799813685249n)).toBe('2251799813685249');
    expect(keyToWire(2251799813685249n)).toBe(2251799813685249n);
    expect(() => keyToWire(2n ** 63n)).toThrow(/64 bits/);
    expect(() => keyToWire({ key: '7' } as never)).toThrow('got an object: pass its key');
  });
});

it('calls take plain strings, but not the key of something else', () => {
  const given: string = '2251799813685249';
  expectTypeOf(given).toExtend<ProcessInstanceKey>();
  expectTypeOf<ProcessInstanceKey>().toExtend<string>();
  expectTypeOf<JobKey>().not.toExtend<ProcessInstanceKey>();
});
