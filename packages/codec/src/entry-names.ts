/**
 * Keeps encrypted ("sealed") values out of the names in a job's journal, which records its durable steps, sleeps, waits and calls. The
 * broker stores these names in plain text. So an entry whose name contains such a value is written under an alias, and its real name is
 * encrypted into the entry's value. With the option `encrypt.texts`, every entry gets an alias. The key is that of the job's subject, such
 * as a customer. See "Names of steps" in docs/reference/codec-format.md.
 */
import { randomBytes } from 'node:crypto';
import type { JournalEntry, NewJournalEntry } from '@millrace/client';
import { parseJson, stringifyJson } from '@millrace/client/internal';
import { Contents } from './contents.ts';
import { MEMBER } from './envelope.ts';
import { MARK } from './fragments.ts';
import { checkKeys } from './matched-keys.ts';
import type { Secrets } from './secrets.ts';
import type { Settings } from './settings.ts';
import { openTexts, textSealer } from './texts.ts';

/** Begins the value of an aliased step. An older codec refuses version 2, as it must: it would miss the step, and run it again. */
const HEAD = `[{"${MEMBER}":{"v":2}},`;
/** The longest redacted name that an alias shows. It leaves room for the alias's random suffix. */
const SHOWN_LENGTH_MAX = 200;
/** Begins the aliases of a journal in which all names are sealed. */
const DIGEST_HEAD = `${MARK}:`;
/**
 * A sleep, wait or call has no value that could hold its real name, so an extra "holder" step precedes it. This is the occurrence number of
 * such a step. No handler reaches it, because a journal has fewer entries.
 */
const HOLDER_OCCURRENCE = 1_000_000;

export class EntryNames {
  readonly #settings: Settings;
  readonly #secrets: Secrets;
  readonly #aliases = new Map<string, string>();
  readonly #names = new Map<string, string>();
  /** For each entry, by kind, occurrence and real name: the name under which it first appears in the journal. */
  readonly #firsts = new Map<string, string>();
  /**
   * Whether every entry gets an alias. An existing journal decides this, not the option: a worker does not see pending sleeps, waits and
   * calls, and would start them again under another name.
   */
  #sealsAll: boolean | undefined;

  constructor(settings: Settings, secrets: Secrets) {
    this.#settings = settings;
    this.#secrets = secrets;
  }

  continueJournal(): void {
    this.#sealsAll ??= false;
  }

  /** If all names are sealed, computes the aliases of new entries. Returns, for each entry, the holder steps that must precede it. */
  async prepare(entries: readonly NewJournalEntry[], subjectOf: () => string | undefined): Promise<readonly NewJournalEntry[][]> {
    const subject = (this.#sealsAll ?? this.#settings.sealsTexts) ? subjectOf() : undefined;
    this.#sealsAll ??= subject !== undefined;
    if (subject === undefined) return [];
    const [contents, holders] = [new Contents(this.#settings), [] as NewJournalEntry[][]];
    for (const { kind, name } of entries) {
      const alias = this.#aliases.get(name) ?? DIGEST_HEAD + (await contents.nameDigest(name, subject));
      this.#aliases.set(name, alias);
      const isHeld = kind === 'step' || this.#names.has(alias);
      holders.push(
        isHeld ? [] : [{ kind: 'step', name: alias, occurrence: HOLDER_OCCURRENCE, value: await this.withName('', name, subject) }],
      );
    }
    return holders;
  }

  /** The name to write to the journal. It is synchronous, so the backoff sleep between two tries of a step finds that step's alias. */
  aliasOf(entry: NewJournalEntry): string {
    const { kind, name } = entry;
    const [shown, sealsAll] = [this.#secrets.redact(name), this.#sealsAll === true];
    checkKeys(keysOf(entry), this.#secrets, true, `the key, message name or code of the ${kind} '${shown}'`);
    const known = sealsAll || kind === 'step' || kind === 'sleep' ? this.#aliases.get(name) : undefined;
    if (known !== undefined) return known;
    if (kind !== 'step') checkKeys([name], this.#secrets, false, `the name of the ${kind} '${shown}'`);
    if (kind !== 'step' || !this.#secrets.areIn(name)) return name;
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
      if (entry.name.startsWith(DIGEST_HEAD)) this.#sealsAll = true;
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

function keysOf(entry: NewJournalEntry): readonly string[] {
  if (entry.kind === 'wait') return entry.names ?? [entry.messageName, entry.correlationKey];
  if (entry.kind === 'call') return [entry.queue ?? [], entry.tags ?? []].flat();
  return entry.kind === 'step' && entry.failure ? [entry.failure.code] : [];
}
