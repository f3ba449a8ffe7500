/**
 * The variables of all instances: 460 bytes, which begin with the time when the instance should have been
 * created. So every answer tells how long it took, also when the load itself was late.
 */
import { performance } from 'node:perf_hooks';

export const PAYLOAD_BYTES = 460;
const HEAD = '{"at":"';
const DIGITS = 17;
const TAIL = '","fill":"';

/** Milliseconds since 1970 with fractions; the same in all threads and processes. */
export function nowMs(): number {
  return performance.timeOrigin + performance.now();
}

export function payloadAt(atMs: number): string {
  return `${HEAD}${atText(atMs)}${TAIL}${'x'.repeat(PAYLOAD_BYTES - HEAD.length - DIGITS - TAIL.length - 2)}"}`;
}

/** Returns the time in a payload. */
export function atOf(variables: string): number {
  return Number(variables.slice(HEAD.length, HEAD.length + DIGITS));
}

/** Changes the time of the payload that begins at `start`. */
export function setAt(message: Buffer, start: number, text: string): void {
  message.write(text, start + HEAD.length, 'latin1');
}

/** Returns where the first payload of a message begins. */
export function payloadStart(message: Buffer): number {
  return message.indexOf(HEAD);
}

/** A time as it stands in the variables. */
export function atText(atMs: number): string {
  return atMs.toFixed(3).padStart(DIGITS, '0');
}
