/** The assertion for values that the engine looks up and that must exist. */

/**
 * Returns a value that must exist. If it does not, the engine has a bug: this throws, so the step is undone and its process instance
 * is banned. So never use it for a key that comes with a command, or whose row may have ended since.
 */
export function existing<T>(value: T | undefined, what: string, key: number | string): T {
  if (value === undefined) throw new Error(`Expected ${what} ${key} to exist, but it does not`);
  return value;
}
