/** Hashes of passwords: scrypt with a salt. */
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';

const HASH_BYTES = 32;
const SALT_BYTES = 16;

const derive = promisify(scrypt) as (password: string, salt: Buffer, length: number) => Promise<Buffer>;

/** Makes the text that the file of `--access` has for a password. */
export async function hashPassword(password: string): Promise<string> {
  const salt = randomBytes(SALT_BYTES);
  return `scrypt:${salt.toString('base64')}:${(await derive(password, salt, HASH_BYTES)).toString('base64')}`;
}

/** Whether a string is a complete hash. A truncated one would match no password. */
export function isHash(text: string): boolean {
  const [kind, salt = '', hash = '', ...more] = text.split(':');
  const bytesOf = (part: string): number => Buffer.from(part, 'base64').length;
  return kind === 'scrypt' && bytesOf(salt) === SALT_BYTES && bytesOf(hash) === HASH_BYTES && more.length === 0;
}

/** Whether a password is the one of a hash. */
export async function isPassword(password: string, hash: string): Promise<boolean> {
  const [, salt = '', expected = ''] = hash.split(':');
  const known = Buffer.from(expected, 'base64');
  return known.length === HASH_BYTES && timingSafeEqual(known, await derive(password, Buffer.from(salt, 'base64'), HASH_BYTES));
}

/** A dummy hash for unknown user names. Checking it takes as long as a real one, so timing does not reveal which names exist. */
export const NO_HASH = `scrypt:${randomBytes(SALT_BYTES).toString('base64')}:${randomBytes(HASH_BYTES).toString('base64')}`;
