/**
 * How two members prove to each other that they know the secret of the cluster. The secret is never sent: each side
 * sends a code over what both have said in their hello, which has a new random text for each connection.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { Hello } from './hello.ts';

/** Most secrets that a member has at a time. It has two while one is replaced. */
export const SECRETS_MAX = 4;

/** Which side of a connection proves something. */
export type Side = 'dialer' | 'acceptor';

/** What both members of a connection have said. */
export type Hellos = Readonly<Record<Side, Hello>>;

/**
 * The secrets in the text of a secret file. An empty line separates them, and not each line break, because tools wrap
 * long secrets. Members without a secret use an empty one.
 */
export function secretsIn(text: string): readonly string[] {
  return text
    .trim()
    .split(/\n\s*\n/)
    .map((secret) => secret.trim());
}

/**
 * The proof of one side: a code for each of its secrets. A code names the side and both members, so it is good for nothing
 * but this side of this connection.
 */
export function proofOf(side: Side, secrets: string, { dialer, acceptor }: Hellos): string {
  const said = JSON.stringify([side, [dialer, acceptor].map(({ member, address, process, nonce }) => [member, address, process, nonce])]);
  return secretsIn(secrets)
    .map((secret) => createHmac('sha256', secret).update(said).digest('hex'))
    .join(' ');
}

/**
 * Whether a text, which may be anything, proves that the side knows one of the secrets. The time it takes says nothing
 * about them.
 */
export function isProofOf(side: Side, secrets: string, hellos: Hellos, text: string): boolean {
  const codesOf = (proof: string): readonly Buffer[] => proof.split(' ', SECRETS_MAX).map((code) => Buffer.from(code));
  const expected = codesOf(proofOf(side, secrets, hellos));
  return codesOf(text).some((given) => expected.some((code) => given.length === code.length && timingSafeEqual(given, code)));
}
