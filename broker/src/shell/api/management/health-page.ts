/** Shows the health of the broker and of its components. The status is 200 or 503. */
import { answerJson, type Component, type PageRequest, type ProcessView } from './page-request.ts';

/**
 * `live`: no component needs a restart of the broker. `startup`: every partition has recovered once. `ready`: the broker
 * accepts commands, and its replicas have their data and vote. With `?lowDisk=ok`, a nearly full disk does not count,
 * so that a load balancer keeps sending the workers that free it.
 */
export async function answerHealth({ response, view, url }: PageRequest<ProcessView>, kind: 'live' | 'ready' | 'startup'): Promise<void> {
  const lowDisk = url.searchParams.get('lowDisk');
  if (lowDisk !== null && lowDisk !== 'ok') return answerJson(response, 400, { error: "'lowDisk' must be 'ok', or be left out" });
  if (kind === 'ready') await view.groups?.refresh();
  const components = view.components();
  const isExcused = ({ isOptional, isLowOnDisk }: Component): boolean => isOptional === true || (lowDisk === 'ok' && isLowOnDisk === true);
  const ready = view.started() && components.every((component) => component.healthy || isExcused(component));
  const good = { live: components.every(({ isDead }) => isDead !== true), startup: view.started(), ready }[kind];
  const listed = Object.fromEntries(
    components.map(({ name, healthy, reason, completeSince }) => [
      name,
      { ...(healthy ? { status: 'UP' } : { status: 'DOWN', reason }), completeSince },
    ]),
  );
  answerJson(response, good ? 200 : 503, { status: good ? 'UP' : 'DOWN', components: listed });
}
