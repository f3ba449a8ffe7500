/** Shows the exporters, and pauses, resumes or drops them. */
import { changeExporter, listExporters } from '../../gateway/service/admin/exporters.ts';
import { invalidRequest, refusedRequest } from '../http/problem-document.ts';
import { answerJson, type PageRequest } from './page-request.ts';

/** Responds with the exporters of this broker. With `brokers=all`, also with those of each broker. */
export async function answerExporters({ response, url, view }: PageRequest): Promise<void> {
  answerJson(response, 200, await listExporters(scopeOf(url), view));
}

/** Query parameters: `name`, and `action`, which is `pause`, `resume`, `drop` or `skip`. Responds like {@link answerExporters}. */
export async function answerExporterChange({ response, url, view, caller }: PageRequest): Promise<void> {
  const scope = scopeOf(url);
  const request = { name: url.searchParams.get('name') ?? '', action: url.searchParams.get('action') ?? '' };
  const refusal = await changeExporter(request, view, { caller });
  if (refusal !== undefined) throw refusedRequest(refusal);
  answerJson(response, 200, await listExporters(scope, view));
}

function scopeOf({ searchParams }: URL): { readonly asksAllBrokers: boolean } {
  const brokers = searchParams.get('brokers');
  if (brokers !== null && brokers !== 'all') throw invalidRequest("'brokers' must be 'all', or be left out");
  return { asksAllBrokers: brokers !== null };
}
