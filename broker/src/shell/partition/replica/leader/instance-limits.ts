/**
 * The limits on the variables and active elements of one process instance: as the operator has set them, or as this broker's heap allows.
 */
import { type InstanceLimitOptions, partition } from '../../../../core/protocol/values/partition.ts';
import { memoryLimits } from '../../../platform/memory-limits.ts';
import type { OpenPartitionOptions } from '../open-options.ts';

const MIB = 1024 * 1024;
/** The part of V8's old generation that a broker needs without any instance. */
const RESERVED_HEAP_BYTES = 80 * MIB;
/** Heap for one byte of variables. A text may take two bytes for a character, and it is copied for the log and the store. */
const HEAP_BYTES_PER_BYTE = 6;
/** Heap for one element with its job, its incident and its indexes. The rest is left for other instances. */
const HEAP_BYTES_PER_ELEMENT = 6 * 1024;
/** The lowest defaults: one request of the largest size must fit. */
const DEFAULT_BYTES_MIN = 8 * MIB;
const DEFAULT_ELEMENTS_MIN = 1_000;

/** Returns the limits. A default is lowered where an instance of that size would not fit into the heap. */
export function instanceLimitsOf(
  { instanceVariablesMib, instanceElementsMax }: InstanceLimitOptions,
  heapBytes = memoryLimits().heapBytes,
): NonNullable<OpenPartitionOptions['instanceLimits']> {
  const { initial } = partition.codec;
  const fitting = (heapBytesEach: number, min: number, max: number): number =>
    Math.max(min, Math.min(max, Math.floor((heapBytes - RESERVED_HEAP_BYTES) / heapBytesEach)));
  return {
    instanceBytesMax:
      instanceVariablesMib === undefined
        ? fitting(HEAP_BYTES_PER_BYTE, DEFAULT_BYTES_MIN, initial.instanceBytesMax)
        : instanceVariablesMib * MIB,
    instanceElementsMax: instanceElementsMax ?? fitting(HEAP_BYTES_PER_ELEMENT, DEFAULT_ELEMENTS_MIN, initial.instanceElementsMax),
  };
}
