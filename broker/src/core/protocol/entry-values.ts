/**
 * The JSON formats of values in a job's journal (the record of its handler's steps, sleeps, waits and calls): messages and lists. Also the
 * marker by which the history database tells the form of a journal entry, such as MESSAGE or FAN_OUT.
 */
import type { EntryForm } from './values/journal.ts';

/** The history has no column for an entry's form. It stores this marker as the correlation key of each entry that is not PLAIN. */
export function markOf(form: EntryForm): string {
  return `millrace:${form.toLowerCase().replace('_', '-')}`;
}

export function hasForm({ correlationKey }: { readonly correlationKey: string | null }, form: EntryForm): boolean {
  return correlationKey === markOf(form);
}

/** The JSON value of a message that was sent to a run, and of the journal entry that receives it. */
export function messageValue(name: string, data: string): string {
  return `{"name":${JSON.stringify(name)},"data":${data}}`;
}

/** The name in a result of {@link messageValue}; undefined for any other text. */
export function messageNameIn(value: string): string | undefined {
  const quoted = /^\{"name":("(?:[^"\\]|\\.){1,1200}"),"data":/.exec(value)?.[1];
  return quoted && (JSON.parse(quoted) as string);
}

/**
 * A retried run repeats the waits of the earlier run, but their published messages are used up. So the retry gets those messages in its
 * mailbox (its queue of unread messages), under names with this prefix.
 */
export const PUBLISHED_PREFIX = 'millrace:published:';

interface Wait {
  readonly target: string | null;
  readonly correlationKey: string | null;
}

/**
 * The mailbox name of a published message that is kept for a retry. A wait gets it only if its message name and its correlation key are the
 * same again.
 */
export function publishedName({ target, correlationKey }: Wait): string {
  return PUBLISHED_PREFIX + JSON.stringify([target, correlationKey]);
}

/** The data in a result of {@link messageValue} with this name. */
export function messageDataIn(value: string, name: string): string {
  return value.slice(messageValue(name, '').length - 1, -1);
}

/** Joins at least one JSON text to a list that can be split without parsing. In JSON, a line feed can only be white space. */
export function joinValues(values: readonly string[]): string {
  return `[${values.map((value) => value.replaceAll('\n', ' ')).join(',\n')}]`;
}

export function splitValues(joined: string): string[] {
  return joined.slice(1, -1).split(',\n');
}

/** One item of {@link splitValues}. It must exist. */
export function valueAt(joined: string, index: number): string {
  let before = 0;
  for (let count = 0; count < index; count++) before = joined.indexOf('\n', before + 1);
  const after = joined.indexOf('\n', before + 1);
  return joined.slice(before + 1, after < 0 ? -1 : after - 1);
}
