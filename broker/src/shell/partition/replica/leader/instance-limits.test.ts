/** Tests the defaults of the limits of a process instance. */
import { expect, test } from 'vitest';
import { instanceLimitsOf } from './instance-limits.ts';

const MIB = 1024 * 1024;

test('the defaults fit into the heap, and options count as they are', () => {
  expect(instanceLimitsOf({}, 4_096 * MIB)).toEqual({ instanceBytesMax: 256 * MIB, instanceElementsMax: 250_000 });
  expect(instanceLimitsOf({}, 176 * MIB)).toEqual({ instanceBytesMax: 16 * MIB, instanceElementsMax: 16_384 });
  expect(instanceLimitsOf({}, 64 * MIB)).toEqual({ instanceBytesMax: 8 * MIB, instanceElementsMax: 1_000 });
  expect(instanceLimitsOf({ instanceVariablesMib: 500, instanceElementsMax: 100 }, 64 * MIB)).toEqual({
    instanceBytesMax: 500 * MIB,
    instanceElementsMax: 100,
  });
});
