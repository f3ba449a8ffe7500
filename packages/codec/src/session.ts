/**
 * Encodes and decodes the values of one job, or of one call of the client: variables, journal entries of durable steps, and messages.
 *
 * To "seal" is to encrypt with the key of a "subject", such as a customer, and to "open" is to decrypt. A sealed, binary or offloaded value
 * travels as a JSON object, its "envelope". A "packed" value is a JSON copy that is not yet sealed or offloaded.
 */
import { checkVariables, type JobCodec, type JournalEntry, type NewJournalEntry } from '@millrace/client';
import { parseJson, stringifyJson } from '@millrace/client/internal';
import { asEncoded } from './encoded-input.ts';
import { EntryNames } from './entry-names.ts';
import { INHERITED, MEMBER, type Members } from './envelope.ts';
import { CodecError, ofVariable } from './errors.ts';
import { checkKeys, type SealedValue, sealedValuesIn } from './matched-keys.ts';
import { isMembers, pack } from './pack.ts';
import { Reader } from './reader.ts';
import { load } from './reference.ts';
import type { Settings } from './settings.ts';
import { askStoreWithRetries } from './store-retries.ts';
import { Subjects } from './subjects.ts';
import { openTexts, type SealText, textSealer, warnOfPlainTexts } from './texts.ts';
import { Writer } from './writer.ts';

/** Variables that are already encoded, which a worker may pass on to a client that has a codec too. All copies of the package share it. */
const encoded = ((globalThis as Record<symbol, WeakSet<object> | undefined>)[Symbol.for('millrace.codec.encoded')] ??= new WeakSet());
/** The plain values that are sealed in such variables. Ids and keys that are later sent with the variables are checked against them. */
const sealedValues = new WeakMap<object, readonly SealedValue[]>();

export class Session implements JobCodec {
  readonly #settings: Settings;
  readonly #subjects: Subjects;
  readonly #isLazy: boolean;
  readonly #hidesSubject: boolean;
  readonly #fetchesAll: boolean;
  readonly #names: EntryNames;
  #hasJob = false;
  #sealText: SealText | undefined;

  /** `declared`: the variables that a task fetches, none for all. Undefined if it does not say what it reads. */
  constructor(settings: Settings, declared: readonly string[] | undefined) {
    this.#settings = settings;
    this.#subjects = new Subjects(settings);
    this.#names = new EntryNames(settings, this.#subjects.secrets);
    this.#isLazy = declared === undefined;
    this.#fetchesAll = !declared?.length;
    this.#hidesSubject = declared !== undefined && declared.length > 0 && !declared.includes(settings.subjectName ?? '');
  }

  /** Reads the variables of the job, and notes its subject. */
  async decode(variables: object): Promise<Record<string, unknown>> {
    const read = await this.#reader().variables(variables, this.#isLazy ? 'stand-in' : 'load', this.#fetchesAll);
    this.#hasJob = true;
    const { subjectName } = this.#settings;
    if (subjectName === undefined) return read;
    const own = Object.hasOwn(read, subjectName) && read[subjectName] !== '' ? read[subjectName] : undefined;
    this.#subjects.ofJob = own ?? this.#subjects.ofPass(variables) ?? this.#subjects.inherited(variables);
    const ofTexts = this.#settings.sealsTexts ? this.#subjects.ofStep() : undefined;
    if (ofTexts !== undefined) this.#sealText = await textSealer(this.#settings, ofTexts);
    if (this.#hidesSubject) Reflect.deleteProperty(read, subjectName);
    return read;
  }

  /** Reads any other variables. */
  open(variables: object): Promise<Record<string, unknown>> {
    return this.#reader().variables(variables, 'load');
  }

  load<T>(value: T): Promise<T> {
    return load(value);
  }

  redact(text: string): string {
    return this.#subjects.secrets.redact(text);
  }

  /** Seals a redacted text, if the codec seals texts and the job has a subject. */
  sealText(text: string, bytesMax?: number): string {
    if (text && this.#settings.warnsOfTexts && !this.#subjects.secrets.isEmpty) warnOfPlainTexts();
    return text && (this.#sealText?.(text, bytesMax) ?? text);
  }

  isSealed(name: string): boolean {
    return this.#subjects.isSealed(name);
  }

  checkKeys(keys: readonly string[], variables?: object): void {
    this.#checkKeys(keys, variables && sealedValues.get(variables));
  }

  #checkKeys(keys: readonly string[], values: readonly SealedValue[] = []): void {
    if (keys.length === 0) return;
    for (const [value, name] of values) this.#subjects.secrets.add(value, name);
    checkKeys(keys, this.#subjects.secrets, true);
  }

  markDeadLetter(variables: object): Promise<void> {
    return this.#settings.outsideMarks.markDeadLetter(variables);
  }

  async encode(variables: object): Promise<object> {
    return this.prepare(variables)();
  }

  /** Copies the variables at once, and returns a function that writes the copy. `keys` go to the broker with them, in plain. */
  prepare(variables: object, keys: readonly string[] = []): () => Promise<object> {
    if (encoded.has(variables))
      return async () => {
        this.checkKeys(keys, variables);
        return variables;
      };
    const packed = pack(variables);
    if (!isMembers(packed)) {
      checkVariables(variables);
      throw new CodecError('malformed', 'Expected variables to be an object with members, but got a single value. Give it a name');
    }
    return async () => {
      // A handler has only opened values, so what looks like an envelope there is data.
      const again = this.#hasJob ? undefined : asEncoded(packed, this.#subjects);
      const plain = again ? await this.#reopened(again) : packed;
      const values = this.#settings.keys ? sealedValuesIn(plain, this.#subjects) : [];
      this.#checkKeys(keys, values);
      const written = await new Writer(this.#settings, this.#subjects).variables(plain);
      encoded.add(written);
      sealedValues.set(written, values);
      return written;
    };
  }

  /** Decodes and packs variables that were already encoded. Offloaded values are checked and passed on, not uploaded a second time. */
  async #reopened(variables: Members): Promise<Members> {
    const opened = await this.#reader().variables(variables, 'stand-in');
    if ((await load(opened)) !== opened) {
      const { keys, markStore } = this.#settings;
      await markStore?.();
      // Fetching the current key makes the key store record that this cluster uses it.
      for (const subject of this.#subjects.all()) await askStoreWithRetries('key', async () => keys?.current(subject));
    }
    return { ...(pack(opened) as Members), ...(INHERITED in variables && { [INHERITED]: variables[INHERITED] }) };
  }

  /** Gives a value a form that JSON can hold, without sealing it. */
  pack(value: unknown): unknown {
    return pack(value);
  }

  unpack(packed: unknown): unknown {
    return this.#reader().unpack(packed);
  }

  continueJournal(): void {
    this.#names.continueJournal();
  }

  async encodeEntries(entries: readonly NewJournalEntry[]): Promise<NewJournalEntry[]> {
    const holders = await this.#names.prepare(entries, () => this.#subjects.ofStep());
    const written = await Promise.all(entries.map((entry) => this.encodeEntry(entry)));
    return written.flatMap((entry, at) => [...(holders[at] ?? []), entry]);
  }

  /** Seals a new journal entry, whose values are packed. */
  async encodeEntry(entry: NewJournalEntry): Promise<NewJournalEntry> {
    const name = this.#names.aliasOf(entry);
    if (entry.kind === 'call') return { ...entry, name, variables: await this.#encodeCall(entry.variables) };
    if (entry.kind !== 'step') return { ...entry, name };
    const failure = entry.failure && { ...entry.failure, message: this.sealText(this.redact(entry.failure.message)) };
    // Of failures, only a BPMN error has user data. The value of any other is the worker's flag that says whether another try follows.
    const hasData = failure === undefined || failure.type === 'BpmnError';
    const packed = hasData ? pack(this.unpack(parseJson(entry.value || 'null'))) : null;
    if (packed === null && name === entry.name) return { ...entry, failure };
    return ofVariable(name, async () => {
      // A step's result has no variable name that could say whether it is secret, so it is sealed whenever the job has a subject.
      const subject = this.#subjects.ofStep(packed);
      const value = packed === null ? entry.value : textOf(await new Writer(this.#settings, this.#subjects).value(packed, subject));
      if (name === entry.name || subject === undefined) return { ...entry, failure, value };
      return { ...entry, name, failure, value: await this.#names.withName(value, entry.name, subject) };
    });
  }

  async #encodeCall(text: string): Promise<string> {
    const variables = this.unpack(parseJson(text || '{}')) as object;
    const subject = this.#subjects.namedBy(variables) === undefined ? this.#subjects.ofCalls() : undefined;
    return subject === undefined
      ? text && textOf(await this.encode(variables))
      : textOf({ ...(await this.encode(variables)), [INHERITED]: subject });
  }

  /** Opens a journal entry. The value of the returned entry is packed. */
  decodeEntry(written: JournalEntry): Promise<JournalEntry> {
    return ofVariable(written.name, async () => {
      let entry = await this.#names.reveal(written);
      if (entry.failure && this.#settings.sealsTexts)
        entry = { ...entry, failure: { ...entry.failure, message: await openTexts(this.#settings, entry.failure.message) } };
      if (!entry.value.includes(MEMBER) && !entry.value.includes(INHERITED)) return entry;
      const value = await this.#reader().value(parseJson(entry.value), '', 'load');
      // A called process returns all its variables, including the one that passed the subject to it.
      if (entry.kind === 'call' && isMembers(value)) Reflect.deleteProperty(value, INHERITED);
      return { ...entry, value: textOf(pack(value)) };
    });
  }

  /** Whether it is a failure of the codec that no retry can fix. */
  isFinal(error: unknown): boolean {
    return CodecError.is(error) && !error.retryable;
  }

  #reader(): Reader {
    return new Reader(this.#settings, this.#subjects);
  }
}

function textOf(value: unknown): string {
  return stringifyJson(value) ?? '';
}
