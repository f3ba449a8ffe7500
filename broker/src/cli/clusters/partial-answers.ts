/** A person would rather have an answer without one cluster than none, if they are told so. */
import { createFetch } from '@millrace/client';
import { printError } from '../output.ts';

const CAUSES: Readonly<Record<string, string>> = {
  foreign: 'is foreign, and queries do not cover it',
  lost: 'is declared lost',
};

/** Returns a `fetch` that asks a proxy for partial answers, and warns once of each cluster that is missing in one. */
export function partialFetch(): typeof fetch {
  const told = new Set<string>();
  const send = createFetch();
  return async (url, init) => {
    const headers = new Headers(init?.headers);
    // A form goes to the token endpoint, for which the gateway's name and the client's certificate are not meant.
    if (headers.get('content-type')?.startsWith('application/x-www-form-urlencoded')) return fetch(url, init);
    headers.set('millrace-partial', 'true');
    const response = await send(url, { ...init, headers });
    for (const missing of response.headers.get('millrace-missing-clusters')?.split(',') ?? []) {
      const [id, cause = ''] = missing.split('=');
      if (!told.has(missing))
        printError(`Warning: cluster ${id} ${CAUSES[cause] ?? 'cannot be asked'}, so it is left out. See millrace clusters`);
      told.add(missing);
    }
    return response;
  };
}
