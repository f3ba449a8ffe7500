/** Where `@millrace/codec` plugs into the client and the worker. Types only. */
import type { Client } from './client.ts';
import type { JournalEntry, NewJournalEntry } from './journal.ts';

/** What `createCodec` of `@millrace/codec` returns. Do not implement it: it may get more members. */
export interface VariableCodec {
  /** Variables that a task fetches beside its own. */
  readonly alsoFetched: readonly string[];
  wrapClient<C extends Omit<Client, 'command'>>(client: C): C;
  /** `declared`: the variables that the task fetches, none for all. Undefined if it does not say what it reads. */
  openJob(declared: readonly string[] | undefined): JobCodec;
}

/** Reads and writes the values of one job. */
export interface JobCodec {
  decode(variables: object): Promise<object>;
  encode(variables: object): Promise<object>;
  /** Gives a value a form that JSON can hold, without sealing it. */
  pack(value: unknown): unknown;
  unpack(packed: unknown): unknown;
  /** The entry has packed values. */
  encodeEntry(entry: NewJournalEntry): Promise<NewJournalEntry>;
  /** The result has a packed value. */
  decodeEntry(entry: JournalEntry): Promise<JournalEntry>;
  /** Whether it is a failure of the codec that no retry can cure. */
  isFinal(error: unknown): boolean;
}
