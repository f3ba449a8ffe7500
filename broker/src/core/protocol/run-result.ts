/** The stored form of a run's result: see docs/reference/jobs.md. */

/** Workers write it as the first member, so it is also found in a text that was cut. */
const KIND = /^\{\s*"millrace:kind"\s*:\s*"(?:nothing|value)"\s*,?\s*/;

/** Removes the member by which SDKs restore a result that is no object. That leaves `{}` or `{"value":...}`. */
export function plainResult(stored: string): string {
  return stored.replace(KIND, '{');
}
