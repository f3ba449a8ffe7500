/** A short number for a text, to group equal error messages. */

/**
 * Returns the hash that Java's strings have: a signed 32-bit integer. Camunda's REST API uses the
 * same one for error messages.
 */
export function textHash(text: string): number {
  let hash = 0;
  for (let index = 0; index < text.length; index++) hash = (Math.imul(hash, 31) + text.charCodeAt(index)) | 0;
  return hash;
}
