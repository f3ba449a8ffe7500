/**
 * The interface through which `@millrace/codec` plugs into the client and the worker. Types only.
 *
 * The codec encrypts ("seals") chosen values, and moves large ones to an object store. In a `JobCodec`, `decode` reads the job's own
 * variables, `open` reads any others, and `load` fetches offloaded values. `pack` and `unpack` convert to and from a JSON-safe form without
 * encrypting. `redact` removes decrypted values from a string, and `isFinal` tells whether a retry is pointless. The entries are those of
 * the job's journal, the record of its durable steps.
 */
import type { Client } from '../client.ts';
import type { JournalEntry, NewJournalEntry } from '../jobs/journal.ts';
import type { CallOptions } from '../options.ts';

/** `T` with only the members `Name` required. */
type Requiring<T, Name extends keyof T> = Pick<T, Name> & Partial<Omit<T, Name>>;

/** This list must not grow, because programs pass clients of their own. A codec wraps a newer member only if the client has it. */
type WrappedMember =
  | 'activateAdHocElements'
  | 'broadcastSignal'
  | 'completeJob'
  | 'completeUserTask'
  | 'correlateMessage'
  | 'createInstance'
  | 'createInstances'
  | 'enqueue'
  | 'enqueueAll'
  | 'evaluateConditional'
  | 'failJob'
  | 'modifyInstance'
  | 'openJobStream'
  | 'publishMessage'
  | 'result'
  | 'saveCheckpoint'
  | 'schedules'
  | 'setVariables'
  | 'throwError';

/** What a codec needs of a client: the commands that carry variables. All else is optional, including members that `Client` gains later. */
export interface WrappableClient extends Requiring<Omit<Client, 'batchOperations' | 'with'>, WrappedMember> {
  readonly batchOperations: Requiring<Client['batchOperations'], 'start'>;
  with?(defaults: CallOptions): WrappableClient;
}

/** What `createCodec` of `@millrace/codec` returns. Do not implement it: it may get more members. */
export interface VariableCodec {
  /** Variables that a task fetches beside its own. */
  readonly alsoFetched: readonly string[];
  /** Returns a copy of the client that encodes the variables of its commands and decodes their results. */
  wrapClient<C extends WrappableClient>(client: C): C;
  /** `declared` lists the variables that the task fetches: empty for all, and undefined if the task does not say. */
  openJob(declared: readonly string[] | undefined, tenantId?: string, client?: WrappableClient): JobCodec;
}

/** Reads and writes the values of one job. Only the worker uses it. */
export interface JobCodec {
  decode(variables: object): Promise<object>;
  open(variables: object): Promise<object>;
  load<T>(value: T): Promise<T>;
  redact(text: string): string;
  /** A codec of an earlier release lacks the optional methods. */
  sealText?(text: string, bytesMax?: number): string;
  isSealed?(name: string): boolean;
  /**
   * Throws or warns if a string that the broker must match, such as an error code, contains the plaintext of a sealed value: one of the
   * job, or one in `encoded`, a result of `encode`.
   */
  checkKeys?(keys: readonly string[], encoded?: object): void;
  /** Tells that the job has come with a journal, after its entries were decoded. */
  continueJournal?(): void;
  /** Like `encodeEntry`, but it may add entries that hold sealed names. */
  encodeEntries?(entries: readonly NewJournalEntry[]): Promise<NewJournalEntry[]>;
  /** Tells the object store that these encoded variables are kept in a dead letter. Never rejects. */
  markDeadLetter?(encoded: object): Promise<void>;
  encode(variables: object): Promise<object>;
  pack(value: unknown): unknown;
  unpack(packed: unknown): unknown;
  encodeEntry(entry: NewJournalEntry): Promise<NewJournalEntry>;
  decodeEntry(entry: JournalEntry): Promise<JournalEntry>;
  isFinal(error: unknown): boolean;
}
