/**
 * Reads the stored result of a run (an enqueued job). A stored result is always a JSON object, so SDKs wrap other results and mark them
 * with the member `millrace:kind`. docs/reference/jobs.md has the format.
 */

/** Matches that marker. Workers write it as the first member, so it is also found in a result that was truncated. */
const KIND = /^\{\s*"millrace:kind"\s*:\s*"(?:nothing|value)"\s*,?\s*/;

/** Removes the member by which SDKs restore a result that is no object. That leaves `{}` or `{"value":...}`. */
export function plainResult(stored: string): string {
  return stored.replace(KIND, '{');
}
