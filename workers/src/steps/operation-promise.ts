/**
 * The promise that a handler gets for a durable operation, such as `ctx.step`. It notices whether it is awaited, so that a forgotten
 * `await` can be refused.
 */

export const FORGOTTEN = 'Await it, and each async function that makes it: use for...of or Promise.all in place of forEach';

/** A promise that never settles. It stops a handler without an error that the handler could catch. */
export const never = (): Promise<never> => new Promise(() => {});

/** One call of `ctx.step`, `ctx.sleep`, `ctx.waitFor` or `ctx.call`. It notices whether the handler awaits it. */
export class OperationPromise extends Promise<unknown> {
  isAwaited = false;
  label = '';
  resolve: (value: unknown) => void = () => {};
  reject: (error: unknown) => void = () => {};

  static of(kind: string, name: unknown): OperationPromise {
    let ends!: readonly [OperationPromise['resolve'], OperationPromise['reject']];
    const promise = new OperationPromise((...given) => (ends = given));
    promise.label = typeof name === 'string' ? `the ${kind} '${name}'` : `a ${kind}`;
    promise.resolve = ends[0];
    promise.reject = (error) => {
      // The handler may await the promise later, so its rejection must not count as unhandled, which would end the process.
      void Promise.prototype.then.call(promise, undefined, () => {});
      ends[1](error);
    };
    return promise;
  }

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  // biome-ignore lint/suspicious/noThenProperty: it is a promise
  override then<A = unknown, B = never>(
    onValue?: ((value: unknown) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.isAwaited = true;
    return super.then(onValue, onError);
  }
}
