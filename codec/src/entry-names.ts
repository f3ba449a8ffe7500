/** Keeps sealed values out of the names of journal entries. See "Names of steps" in docs/reference/codec-format.md. */
import { randomBytes } from 'node:crypto';
import { type JournalEntry, type NewJournalEntry, parseJson, stringifyJson } from '@millrace/client';
import { MEMBER } from './envelope.ts';
import { MARK } from './fragments.ts';
import type { Secrets } from './secrets.ts';
import type { Settings } from './settings.ts';
import { openTexts, textSealer } from './texts.ts';
import { warnOnce } from './warning.ts';

/** An earlier codec refuses this version. It would not find the step by its alias, and would run it again. */
const HEAD = `[{"${MEMBER}":{"v":2}},`;
/** Leaves room for the random part of an alias. */
const SHOWN_LENGTH_MAX = 200;

export class EntryNames {
  readonly #settings: Settings;
  readonly #secrets: Secrets;
  readonly #aliases = new Map<string, string>();
  readonly #names = new Map<string, string>();
  /** The name in the journal that each entry had first. */
  readonly #firsts = new Map<string, string>();

  constructor(settings: Settings, secrets: Secrets) {
    this.#settings = settings;
    this.#secrets = secrets;
  }

  /** The name for the journal. It does not wait, so that the sleep between two tries finds the alias of its step. */
  aliasOf(entry: NewJournalEntry): string {
    const { kind, name } = entry;
    const known = kind === 'step' || kind === 'sleep' ? this.#aliases.get(name) : undefined;
    if (known !== undefined) return known;
    if (!this.#secrets.areIn(name) && !(entry.kind === 'wait' && this.#secrets.areIn(entry.correlationKey))) return name;
    const shown = this.#secrets.redact(name);
    if (kind !== 'step') {
      const problem = `The name or key of the ${kind} '${shown}' has a sealed value, which the broker stores in plain. Use an id for it`;
      warnOnce('MILLRACE_CODEC_PLAIN_NAME', problem);
      return name;
    }
    const alias = `${shown.length > SHOWN_LENGTH_MAX ? MARK : shown}#${randomBytes(8).toString('hex')}`;
    this.#aliases.set(name, alias);
    return alias;
  }

  /** The value of a step that has an alias. */
  async withName(value: string, name: string, subject: string): Promise<string> {
    return `${HEAD}${(await textSealer(this.#settings, subject))(name)}${value && ','}${value}]`;
  }

  /** Gives an entry the name that its handler knows. Entries come in the order of the journal. */
  async reveal(entry: JournalEntry): Promise<JournalEntry> {
    let { value } = entry;
    if (value.startsWith(HEAD)) {
      const [, sealed, result] = parseJson(value) as unknown[];
      const opened = await openTexts(this.#settings, JSON.stringify(sealed));
      this.#names.set(entry.name, opened);
      if (!this.#aliases.has(opened)) this.#aliases.set(opened, entry.name);
      value = stringifyJson(result) ?? '';
    }
    const name = this.#names.get(entry.name) ?? entry.name;
    const id = `${entry.kind}:${entry.occurrence}:${name}`;
    if (!this.#firsts.has(id)) this.#firsts.set(id, entry.name);
    // Two workers can write one step under two aliases. The second must still count as an entry.
    return { ...entry, value, name: this.#firsts.get(id) === entry.name ? name : `${MARK}${entry.name}` };
  }
}
