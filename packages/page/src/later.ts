/** Resolves after what is under way: the queries of this moment have left, and a finished picture is shown. */
export function later(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve));
}
