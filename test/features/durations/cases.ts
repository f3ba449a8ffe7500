/** The durations with which all languages are tested. */
import { readFileSync } from 'node:fs';

const cases = JSON.parse(readFileSync(new URL('../../../proto/duration-cases.json', import.meta.url), 'utf8'));

/** Each text with its milliseconds. */
export const valid = Object.entries<number>(cases.valid);
export const invalid: readonly string[] = cases.invalid;
