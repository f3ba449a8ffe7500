/** A failed run keeps the outcomes of its children inside the values of its journal, so those values can hold errors, too. */
import { type Field, longText } from './field.ts';

/** In valid JSON, this matches only a whole string. The journal of a kept child is JSON in its member `value`. */
const MEMBER = /"(failureMessage|value)":("[^"\\]*(?:\\.[^"\\]*)*")/g;

/** Applies `redact` to the errors in the JSON of a journal's value, and leaves the rest as it is. */
export function withRedactedFailures(json: string, redact: (text: string) => string): string {
  if (!json.includes('failureMessage')) return json;
  return json.replace(MEMBER, (member, name: string, literal: string) => {
    const text = textOf(literal);
    const redacted = name === 'value' ? withRedactedFailures(text, redact) : redact(text);
    return redacted === text ? member : `"${name}":${JSON.stringify(redacted)}`;
  });
}

/** A member `value` of a step's result may hold any text that only looks like JSON. */
function textOf(literal: string): string {
  try {
    return JSON.parse(literal) as string;
  } catch {
    return '';
  }
}

/** The value of a journal entry. */
export function entryValue(): Field<string> {
  return { ...longText(), json: (value, { redact }) => JSON.stringify(redact ? withRedactedFailures(value, redact) : value) };
}
