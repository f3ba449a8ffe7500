/** Turns the text of `--error` into a filter. */

/**
 * Returns the condition for messages that have this text. A # stands for what differs between the messages of one error,
 * as `millrace incidents` prints it. Such a text has no digits, so the # of `order #17` is only itself.
 */
export function messagesWith(text: string): { readonly $like: string } {
  const literal = text.replace(/[\\*?]/g, '\\$&');
  return { $like: `*${/\d/.test(text) ? literal : literal.replaceAll('#', '?*')}*` };
}
