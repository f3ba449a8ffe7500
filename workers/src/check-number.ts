/** Validates numeric options. It catches values such as the NaN that results from an unset environment variable. */

/** Throws a RangeError unless the value is a number of at least `least`, or absent. */
export function checkNumber(name: string, value: unknown, least = Number.NEGATIVE_INFINITY): void {
  if (value === undefined || (typeof value === 'number' && value >= least)) return;
  const bound = least === Number.NEGATIVE_INFINITY ? '' : ` of at least ${least}`;
  throw new RangeError(`Expected ${name} to be a number${bound}, but got ${typeof value === 'number' ? value : JSON.stringify(value)}`);
}

/** The largest count that the gRPC protocol can carry (uint32). */
const COUNT_MAX = 2 ** 32 - 1;

/** Throws a RangeError unless the value is a whole number from 0 on that a broker can take, or absent. */
export function checkCount(name: string, value: number | undefined): void {
  checkNumber(name, value, 0);
  if (value === undefined || (Number.isInteger(value) && value <= COUNT_MAX)) return;
  throw new RangeError(`Expected ${name} to be a whole number from 0 (no limit) to ${COUNT_MAX}, but got ${value}`);
}
