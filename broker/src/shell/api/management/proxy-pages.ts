/** The management pages of a proxy, which gives several clusters one address. It refuses the pages that only make sense for one broker. */

import type { FleetClusters } from '../../gateway/proxy/fleet-clusters.ts';
import { notInProxy } from '../../gateway/proxy/own-address.ts';
import { operations } from '../../gateway/service/operations/operations.ts';
import { refusedRequest } from '../http/problem-document.ts';
import { brokerPages, type Pages, processPages } from './management.ts';
import type { PageRequest, ProcessView } from './page-request.ts';
import { answerProxyRecords } from './proxy-records.ts';

export interface ProxyView extends ProcessView {
  readonly clusters: FleetClusters;
}

function refusePage({ url, view }: PageRequest<ProxyView>): void {
  throw refusedRequest(notInProxy(`the management page ${url.pathname}`, view.clusters));
}

export const proxyPages: Pages<ProxyView> = {
  ...Object.fromEntries(Object.entries(brokerPages).map(([name, [operation]]) => [name, [operation, refusePage] as const])),
  ...processPages,
  'GET /records': [operations.follow, answerProxyRecords],
  'GET /metrics': [operations.metrics, async (request) => (await import('./proxy-metrics.ts')).answerProxyMetrics(request)],
};
