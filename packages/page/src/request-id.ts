/** An id that makes a command safe to send again after a lost answer. `crypto.randomUUID` exists only with HTTPS. */
export function newRequestId(): string {
  return `page-${crypto.getRandomValues(new Uint32Array(4)).join('-')}`;
}
