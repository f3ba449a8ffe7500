/** Shows the health of the broker and of its components. The status is 200 or 503. */
import { answerJson, type PageRequest, type ProcessView } from './page-request.ts';

/**
 * `live`: no component needs a restart of the broker. `startup`: every partition has recovered once. `ready`: the broker
 * accepts commands, and its replicas have their data and vote. A nearly full disk does not count, because a load
 * balancer would then cut off the workers that free it.
 */
export async function answerHealth({ response, view }: PageRequest<ProcessView>, kind: 'live' | 'ready' | 'startup'): Promise<void> {
  if (kind === 'ready') await view.groups?.refresh();
  const components = view.components();
  const ready = view.started() && components.every(({ healthy, isOptional }) => healthy || isOptional === true);
  const good = { live: components.every(({ isDead }) => isDead !== true), startup: view.started(), ready }[kind];
  const listed = Object.fromEntries(
    components.map(({ name, healthy, reason, completeSince }) => [
      name,
      { ...(healthy ? { status: 'UP' } : { status: 'DOWN', reason }), completeSince },
    ]),
  );
  answerJson(response, good ? 200 : 503, { status: good ? 'UP' : 'DOWN', components: listed });
}
