/** The management pages of a standby: a copy of a cluster that follows its backup archive, until `POST /promote` makes it the cluster. */
import { Gauge, Registry } from '@prometheus-io/client';
import { isProblem } from '../../../core/protocol/problem.ts';
import { PROMOTION_MODES, type Standby, type StandbyStatus } from '../../downstream/standby/standby.ts';
import { operations } from '../../gateway/service/operations/operations.ts';
import { type Pages, processPages } from './management.ts';
import { answerJson, type PageRequest, type ProcessView } from './page-request.ts';

interface StandbyView extends ProcessView {
  readonly standby: Pick<Standby, 'status' | 'promote'>;
}

const gauges = {
  lag_seconds: ['Age of the newest moment that the standby has completely', ({ lagMs }) => lagMs / 1000],
  healthy: [
    '1 while the standby has a consistent copy and can read the archive',
    ({ state, problem }) => Number(state !== 'loading' && problem === ''),
  ],
} as const satisfies Record<string, readonly [string, (status: StandbyStatus) => number]>;

export const standbyPages: Pages<StandbyView> = {
  ...Object.fromEntries(Object.entries(processPages).filter(([name]) => name.includes('/health/'))),
  'GET /metrics': [operations.metrics, answerMetrics],
  'GET /standby': [operations.inspectCluster, ({ response, view }) => answerJson(response, 200, { standby: view.standby.status() })],
  'POST /promote': [operations.promoteStandby, answerPromotion],
};

async function answerMetrics({ response, view }: PageRequest<StandbyView>): Promise<void> {
  const [registry, status] = [new Registry(), view.standby.status()];
  for (const [name, [help, read]] of Object.entries(gauges))
    new Gauge({ name: `millrace_standby_${name}`, help, registers: [registry] }).set(read(status));
  const text = await registry.metrics();
  response.writeHead(200, { 'content-type': registry.contentType }).end(text);
}

async function answerPromotion({ response, view, url }: PageRequest<StandbyView>): Promise<void> {
  const mode = PROMOTION_MODES.find((one) => one === url.searchParams.get('mode'));
  if (mode === undefined) return answerJson(response, 400, { error: `'mode' must be one of ${PROMOTION_MODES.join(', ')}` });
  const isSet = (name: string): boolean => url.searchParams.get(name) === 'true';
  const promoted = await view.standby.promote(mode, { ignoresMoves: isSet('ignoreMoves'), ignoresClone: isSet('ignoreClone') });
  if (isProblem(promoted)) answerJson(response, 409, { error: promoted.problem });
  else answerJson(response, 200, { promoted });
}
