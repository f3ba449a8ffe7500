/** Attaches to a webhook's signature check what its sender, such as GitHub or Slack, expects of the receiver. */

export interface Sender {
  /** The largest body that it sends. */
  readonly bodyBytesMax?: number;
  /** It takes any other answer for an error, or shows it to its user. */
  readonly needsEmpty200?: boolean;
  /** How long it waits for the answer. */
  readonly waitMs?: number;
}

const senders = new WeakMap<object, Sender>();

export function withSender<Verify extends object>(sender: Sender, verify: Verify): Verify {
  senders.set(verify, sender);
  return verify;
}

export function senderOf(verify: object): Sender {
  return senders.get(verify) ?? {};
}
