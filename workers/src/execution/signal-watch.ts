/**
 * Detects whether a handler may have noticed that its AbortSignal has aborted. If it cannot have, it did not stop early, so the worker can
 * report its result even though the lease has ended. User code gets a copy of the signal that records reads and listeners.
 */
import { getEventListeners } from 'node:events';

const COPY = Symbol('copy');

interface CopiedSignal extends AbortSignal {
  readonly [COPY]: SignalCopy;
}

// All signals share these getters. V8 keeps a getter in the old generation, so a closure would keep its job alive for long.
const notingReads: PropertyDescriptorMap = Object.fromEntries(
  ['aborted', 'reason', 'throwIfAborted'].map((name) => [
    name,
    {
      configurable: true,
      get(this: CopiedSignal): unknown {
        const copy = this[COPY];
        copy.noteRead();
        return name === 'throwIfAborted' ? throwIfAborted : Reflect.get(AbortSignal.prototype, name, copy.signal);
      },
    },
  ]),
);

function throwIfAborted(this: AbortSignal): void {
  if (this.aborted) throw this.reason;
}

function hasMember(signal: AbortSignal, key: symbol): boolean {
  return Reflect.get(signal, key) !== undefined;
}

/**
 * The internal symbols that Node sets on a signal when a dependent signal (`AbortSignal.any`) gets a listener. They are found by
 * experiment, because such a dependant adds no visible listener to its source. A dependant without listeners reads its source directly,
 * which the getters above see. If no symbol is found, as in some test environments, every abort counts as noticed.
 */
const dependantKeys = ((): readonly symbol[] => {
  // The signals of some test environments lack it.
  if (typeof AbortSignal.any !== 'function') return [];
  const { signal } = new AbortController();
  const keys = (): symbol[] => Object.getOwnPropertySymbols(signal).filter((key) => hasMember(signal, key));
  const before = keys();
  AbortSignal.any([signal]).addEventListener('abort', () => {});
  return keys().filter((key) => !before.includes(key));
})();

/** A signal that only code of the user gets, so that the worker's own listeners and reads do not count. */
class SignalCopy {
  readonly #source: AbortSignal;
  readonly #controller = new AbortController();
  #hasFollowed = false;
  readonly signal: AbortSignal = this.#controller.signal;
  isNoticed = false;

  constructor(source: AbortSignal) {
    this.#source = source;
    Object.defineProperties(Object.defineProperty(this.signal, COPY, { value: this }), notingReads);
    if (source.aborted) this.#follow();
    else source.addEventListener('abort', () => this.#follow(), { once: true });
  }

  noteRead(): void {
    if (!this.#source.aborted) return;
    this.isNoticed = true;
    // The reader may be running inside an earlier abort listener of the source, before this copy has aborted.
    this.#follow();
  }

  #follow(): void {
    if (this.#hasFollowed) return;
    this.#hasFollowed = true;
    const { signal } = this;
    const mayHaveDependants = dependantKeys.length === 0 || dependantKeys.some((key) => hasMember(signal, key));
    this.isNoticed ||= mayHaveDependants || getEventListeners(signal, 'abort').length > 0;
    this.#controller.abort(this.#source.reason);
  }
}

/** The signals that code of the user has got for one delivery of a job, or for one batch. */
export class SignalWatch {
  readonly #copies = new Map<AbortSignal, SignalCopy>();

  /** A signal that aborts with `source`; the same one each time. */
  signalFor(source: AbortSignal): AbortSignal {
    let copy = this.#copies.get(source);
    if (copy === undefined) this.#copies.set(source, (copy = new SignalCopy(source)));
    return copy.signal;
  }

  /** Whether one had a listener or a dependent signal when it aborted, or was read afterwards. */
  get isNoticed(): boolean {
    return [...this.#copies.values()].some(({ isNoticed }) => isNoticed);
  }
}
