/**
 * Redacts credentials from the error messages that are nested inside journal values. A failed run stores the outcomes of its child jobs as
 * JSON in the values of its journal, where the redaction of ordinary error fields does not reach them.
 */
import { type Field, longText } from './field.ts';

/**
 * In valid JSON, this matches only a whole string. `value` matches, too, because the stored journal of a child is JSON nested in that
 * member.
 */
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

/** Parses a JSON string literal; empty if it is invalid, because a step's result may hold any text that only looks like JSON. */
function textOf(literal: string): string {
  try {
    return JSON.parse(literal) as string;
  } catch {
    return '';
  }
}

/** The field kind for the value of a journal entry: a long text whose JSON export is redacted. */
export function entryValue(): Field<string> {
  return { ...longText(), json: (value, { redact }) => JSON.stringify(redact ? withRedactedFailures(value, redact) : value) };
}
