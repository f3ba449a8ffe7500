/** The promise that a handler gets from its journal. */

/** One call of `ctx.step`, `ctx.sleep`, `ctx.waitFor` or `ctx.call`. It notices whether the handler awaits it. */
export class Use extends Promise<unknown> {
  isAwaited = false;
  label = '';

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

  /** The handler may await it later, so a failure must not end the process. */
  markHandled(): void {
    void super.then(undefined, () => {});
  }
}
