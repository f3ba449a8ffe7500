/** Turns the text of `--error` into a filter. */

/**
 * Returns the condition for error messages that contain this text. `millrace incidents` prints # for the numbers and ids that vary between
 * the messages of one error, so # is a wildcard. Those patterns have no digits, so in a text with digits, such as `order #17`, # is
 * literal.
 */
export function messagesWith(text: string): { readonly $like: string } {
  const literal = text.replace(/[\\*?]/g, '\\$&');
  return { $like: `*${/\d/.test(text) ? literal : literal.replaceAll('#', '?*')}*` };
}
