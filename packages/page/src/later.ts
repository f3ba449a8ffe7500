/** Resolves in a later task of the event loop, so that the queries already made are sent first, and the browser can paint. */
export function later(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve));
}
