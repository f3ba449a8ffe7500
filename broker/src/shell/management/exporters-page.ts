/** Shows the exporters, and pauses, resumes or drops them. */
import { isProblem } from '../../core/protocol/problem.ts';
import { READ_MODEL } from '../exporters/exporter-spec.ts';
import { EXPORTER_ACTIONS } from '../exporters/exporters.ts';
import { answerJson, type PageRequest } from './page-request.ts';

/** Responds with the state of each exporter, and how far it is with each partition. */
export function answerExporters({ response, view }: PageRequest): void {
  answerJson(response, 200, { exporters: view.exporting()?.exporters.status() ?? [] });
}

/** Query parameters: `name`, and `action`, which is `pause`, `resume`, `drop` or `skip`. */
export async function changeExporter(page: PageRequest): Promise<void> {
  const { response, url, view, caller } = page;
  const name = url.searchParams.get('name') ?? '';
  const action = EXPORTER_ACTIONS.find((one) => one === url.searchParams.get('action'));
  if (action === undefined) return answerJson(response, 400, { error: `'action' must be one of ${EXPORTER_ACTIONS.join(', ')}` });
  if (action === 'skip' && name === READ_MODEL)
    return answerJson(response, 400, { error: 'the history cannot skip a record: later ones build on it' });
  const changed = await view.exporting()?.changes.change({ name, action, caller });
  if (isProblem(changed)) return answerJson(response, 503, { error: changed.problem });
  if (changed !== true) return answerJson(response, 404, { error: `there is no exporter with the name '${name}'` });
  answerExporters(page);
}
