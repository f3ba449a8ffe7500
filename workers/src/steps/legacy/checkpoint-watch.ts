/**
 * Notices a replay whose loop begins at a checkpoint while its steps count from 1, so that rounds get the results of others. Such a
 * handler reads a variable and saves it between two uses of one name, but never with the value that the job came with.
 */
import { inspect, isDeepStrictEqual } from 'node:util';
import type { Job } from '../../job/job.ts';
import { copyOf } from '../../job/job-copy.ts';

/** Makes `console.log` show the values, and not their accessors. */
const inspection: PropertyDescriptor = {
  configurable: true,
  value(this: object): object {
    return copyOf(this);
  },
};

/** Undefined if they cannot be read. The handler gets that error if it asks for them. */
function variablesOf(job: Job): unknown {
  try {
    return job.variables;
  } catch {
    return undefined;
  }
}

/** Each timestamp since 2001 is larger, also in seconds. */
const POSITION_MAX = 1e9;

/** Whether a value moves like the position of a loop. A saved time also differs in each replay, and does no harm. */
function advances(from: unknown, to: unknown): boolean {
  if (typeof from === 'number' && typeof to === 'number')
    return Number.isInteger(to) && to < POSITION_MAX && (to > from || to === from - 1);
  if (typeof from === 'string' && typeof to === 'string')
    return to.localeCompare(from, 'en', { numeric: true }) > 0 && !/\d:\d\d|\d{10}|[\da-f]{8}/.test(to);
  if (typeof from !== 'object' || typeof to !== 'object' || from === null || to === null) return false;
  return Object.entries(to).some(([name, member]) => advances(Reflect.get(from, name), member));
}

export class CheckpointWatch {
  /** The last saved value of each variable, while each has advanced from the one before. */
  readonly #positions = new Map<string, unknown>();
  /** The variables that the handler has read, as it got them. */
  readonly #read = new Map<string, unknown>();
  /** Those of them that it has saved after a replayed use. True: its loop has begun at the top, or has no steps. */
  readonly #saved = new Map<string, boolean>();
  /** The names of replayed uses: whether the journal has a further use, and the variables that were saved since. */
  readonly #replayed = new Map<string, { readonly hasNext: boolean; readonly saved: Set<string> }>();
  /** The variables that were saved between two uses of a name. */
  readonly #inLoop = new Set<string>();
  /** By the name of each sleep: how many uses had been replayed before it. */
  readonly #sleeps = new Map<string, number>();
  /** What was saved since the last use. */
  readonly #latest = new Map<string, unknown>();

  constructor(job: Job) {
    const variables = variablesOf(job);
    if (typeof variables !== 'object' || variables === null) return;
    Reflect.defineProperty(variables, inspect.custom, inspection);
    for (const [name, plain] of Object.entries(Object.getOwnPropertyDescriptors(variables))) {
      if (!plain.configurable || !plain.writable) continue;
      const set = (value: unknown): void => void Reflect.defineProperty(variables, name, { ...plain, value });
      const get = (): unknown => {
        this.#read.set(name, copyOf(plain.value));
        set(plain.value);
        return plain.value;
      };
      Object.defineProperty(variables, name, { get, set });
    }
  }

  /** The handler makes a use without a key. */
  noteUse(name: string, isReplayed: boolean, hasNext: boolean): void {
    this.#latest.clear();
    for (const variable of this.#replayed.get(name)?.saved ?? []) this.#inLoop.add(variable);
    if (isReplayed) this.#replayed.set(name, { hasNext, saved: new Set() });
    else this.#replayed.delete(name);
  }

  /** A round may begin with a sleep, which parks the job before the name of a step repeats. */
  noteSleep(name: string): void {
    const before = this.#sleeps.get(name) ?? this.#replayed.size;
    this.#sleeps.set(name, this.#replayed.size);
    if (this.#saved.size === 0) return;
    for (const { saved } of [...this.#replayed.values()].slice(before)) for (const variable of saved) this.#inLoop.add(variable);
  }

  noteCheckpoint(variables: object): void {
    for (const [name, value] of Object.entries(variables)) {
      if (!this.#read.has(name) || this.#replayed.size === 0) continue;
      const movesAlone = this.#latest.has(name) && !isDeepStrictEqual(value, this.#latest.get(name));
      this.#latest.set(name, value);
      const before = (this.#positions.has(name) ? this.#positions : this.#read).get(name);
      this.#positions.set(name, advances(before, value) ? value : undefined);
      this.#saved.set(name, this.#saved.get(name) === true || movesAlone || isDeepStrictEqual(value, this.#read.get(name)));
      for (const { hasNext, saved } of this.#replayed.values()) (hasNext ? this.#inLoop : saved).add(name);
    }
  }

  /** A variable that seems to have shifted the count. */
  shift(): { readonly variable: string; readonly isSure: boolean } | undefined {
    const suspects = [...this.#inLoop].filter((name) => this.#saved.get(name) === false);
    const sure = suspects.find((name) => this.#positions.get(name) !== undefined);
    const variable = sure ?? suspects[0];
    return variable === undefined ? undefined : { variable, isSure: sure !== undefined };
  }
}
