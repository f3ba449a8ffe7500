/**
 * Finds the payload codec's envelopes in JSON text, so that tools can show a label in their place. An envelope is the JSON object that
 * replaces a value which an SDK has encrypted (sealed) with the key of a subject such as a customer, stored outside the broker, or encoded
 * as binary. docs/reference/codec-format.md has the format. The text may be truncated, as long variables are in searches.
 */

/** What an envelope stands for. The form is `cut` if the text is truncated before the form is known. */
export interface EnvelopeSummary {
  readonly form: 'sealed' | 'stored' | 'sealed and stored' | 'binary' | 'cut';
  /** The subject as JSON text; empty if the value is not sealed. */
  readonly subject: string;
  readonly bytes: number;
}

const STRING = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
const ENVELOPE = new RegExp(String.raw`\{\s*"millrace:codec"\s*:\s*\{((?:${STRING}|[^"{}])*)(?:(\}\s*\})|"[^"]*$|$)`, 'g');
const SUBJECT = new RegExp(String.raw`"subject"\s*:\s*(${STRING})`);

/** Replaces each envelope in a JSON text, or in its beginning, by `<label>`. */
export function withEnvelopeLabels(json: string, label: (envelope: EnvelopeSummary) => string): string {
  return json.replace(ENVELOPE, (_all, fields: string, end: string | undefined) => {
    const [subject = '', size] = [SUBJECT.exec(fields)?.[1], /"size"\s*:\s*(\d+)/.exec(fields)?.[1]];
    const sealed = size === undefined ? 'sealed' : 'sealed and stored';
    const inline = end === undefined ? 'cut' : 'binary';
    const plain = size === undefined ? inline : 'stored';
    return `<${label({ form: subject === '' ? plain : sealed, subject, bytes: Number(size ?? 0) })}>`;
  });
}

/** A sealed value. `envelope` is its JSON text, unless that is truncated or the content is stored elsewhere. */
export interface Seal {
  readonly subject: string;
  readonly envelope: string | undefined;
}

/** Returns the sealed values in a JSON text, or in its beginning. */
export function sealsIn(json: string): readonly Seal[] {
  return [...json.matchAll(ENVELOPE)].flatMap(([text, fields = '', end]) => {
    const subject = SUBJECT.exec(fields)?.[1];
    const isInline = end !== undefined && /"data"\s*:/.test(fields);
    return subject === undefined ? [] : { subject: JSON.parse(subject) as string, envelope: isInline ? text : undefined };
  });
}
