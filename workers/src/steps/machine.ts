/** What a call of a handler needs of a step machine. The journal's edition decides which machine serves it. */
import type { JournalEntry } from '@millrace/client';
import type { Outcome } from '../job/outcome.ts';
import type { Opening } from './entries.ts';
import type { StepCode } from './step-code.ts';
import type { KeyOption, PatchOptions, ReceiveOptions, StepOptions } from './steps.ts';

export interface StepMachine {
  /** Whether the handler does what no earlier execution has done. */
  readonly isPastJournal: boolean;
  step(name: string, code: StepCode, options: StepOptions | undefined): Promise<unknown>;
  /** A sleep, wait or call. `describe` throws for bad arguments. */
  open(kind: JournalEntry['kind'], name: string, options: KeyOption | undefined, describe: () => Opening): Promise<unknown>;
  receive(names: string | readonly string[], options: ReceiveOptions | undefined): Promise<unknown>;
  patched(name: string, options: PatchOptions | undefined): Promise<unknown>;
  all(branches: readonly unknown[]): Promise<unknown>;
  race(branches: Readonly<Record<string, unknown>>): Promise<unknown>;
  /** Returns whether a checkpoint of the handler is to be saved. */
  admitCheckpoint(variables: object): boolean;
  outcomeOfReturn(end: Outcome): Outcome;
  outcomeOfThrow(error: unknown): Outcome;
  handlerEnded(end: Outcome): void;
  /** A later execution takes over. */
  supersede(): void;
}
