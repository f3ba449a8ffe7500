/**
 * Encrypts and decrypts one value of the payload codec, with AES-256-GCM and a random nonce. The associated data binds the ciphertext to
 * its `Seal`: the payload type, the key's id, and the subject (whose data it is, such as a customer).
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { MEMBER, type Seal } from './envelope.ts';
import { CodecError } from './errors.ts';

export const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

function authenticatedText({ type, key, subject }: Seal): Buffer {
  return Buffer.from(`${MEMBER}:1\n${type}\n${key}\n${subject}`);
}

export function encrypt(payload: Uint8Array, key: Uint8Array, seal: Seal): Buffer {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(authenticatedText(seal));
  return Buffer.concat([nonce, cipher.update(payload), cipher.final(), cipher.getAuthTag()]);
}

export function decrypt(content: Buffer, key: Uint8Array, seal: Seal): Buffer {
  try {
    if (content.length < NONCE_BYTES + TAG_BYTES) throw new RangeError('The content is too short');
    const cipher = createDecipheriv('aes-256-gcm', key, content.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
    cipher.setAAD(authenticatedText(seal)).setAuthTag(content.subarray(-TAG_BYTES));
    const payload = cipher.update(content.subarray(NONCE_BYTES, -TAG_BYTES));
    cipher.final();
    return payload;
  } catch (cause) {
    const remedy = 'The value was changed, or sealed with another key store';
    throw new CodecError('damaged', `The key '${seal.key}' of the subject '${seal.subject}' does not open the value. ${remedy}`, { cause });
  }
}
