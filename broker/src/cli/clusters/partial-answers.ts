/** Lets CLI queries through a proxy succeed while a cluster is missing. A partial answer with a warning is more useful than none. */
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
  const sendForm = createFetch({ tls: true });
  return async (url, init) => {
    const headers = new Headers(init?.headers);
    // A form is an OAuth token request. It must not use the gateway's TLS server name or the client's certificate.
    if (headers.get('content-type')?.startsWith('application/x-www-form-urlencoded')) return sendForm(url, init);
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
