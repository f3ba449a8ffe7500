/** The JSON texts that a variable can have when somebody searches for a value. */

/** Numbers of so many digits lose some in JavaScript. */
const LONG_NUMBER = /\d{16}/;

/** `17` is the text "17", or the number. */
export function variableTexts(value: string): readonly string[] {
  const text = JSON.stringify(value);
  try {
    const json = JSON.stringify(JSON.parse(value));
    return [...new Set([text, LONG_NUMBER.test(value) ? value : json])];
  } catch {
    return [text];
  }
}
