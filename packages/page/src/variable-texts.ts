/** The JSON texts that a variable can have when somebody searches for a value. */

/** Numbers of so many digits lose some in JavaScript. */
const LONG_NUMBER = /\d{16}/;

/** The typed value `17` may mean the string "17" or the number 17, so both JSON forms are returned. */
export function variableTexts(value: string): readonly string[] {
  const text = JSON.stringify(value);
  try {
    const json = JSON.stringify(JSON.parse(value));
    return [...new Set([text, LONG_NUMBER.test(value) ? value : json])];
  } catch {
    return [text];
  }
}
