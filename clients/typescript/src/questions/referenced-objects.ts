/** Reads all pages of the list of objects that running work needs. */
import { askRest, type RestSettings } from './rest-calls.ts';

/** Least deadline of a page, for which each partition reads its whole state, ms. */
const PAGE_MS = 600_000;

export async function* referencedObjects(settings: RestSettings): AsyncGenerator<string> {
  const slow = { ...settings, deadlineMs: Math.max(settings.deadlineMs, PAGE_MS) };
  for (let after: string | undefined = ''; after !== undefined; ) {
    const { body } = await askRest({ method: 'POST', path: '/millrace/v1/referenced-objects', body: { after } }, slow);
    const { ids, hasMore } = body as { readonly ids: readonly string[]; readonly hasMore: boolean };
    yield* ids;
    after = hasMore ? ids.at(-1) : undefined;
  }
}
