/** The management server: HTTP for operators, probes and tests. */

import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { isProblem } from '../../../core/protocol/problem.ts';
import { status } from '../../../core/protocol/status.ts';
import { audit } from '../../gateway/service/authorization/audit.ts';
import type { Caller } from '../../gateway/service/authorization/caller.ts';
import { type Operation, operations } from '../../gateway/service/operations/operations.ts';
import { type Refusal, refuse } from '../../gateway/service/requests/refusal.ts';
import { listen } from '../../platform/listen.ts';
import { createSharedAbort } from '../../platform/shared-abort.ts';
import { challenges } from '../http/challenges.ts';
import { foreignPageProblem } from '../http/foreign-page.ts';
import { RequestError, refusedRequest } from '../http/problem-document.ts';
import { urlOf } from '../http/request-url.ts';
import { certificateNameOf, type ListenerOptions, secureServer, type TlsFiles } from '../wire/listener.ts';
import { answerBanned } from './banned-page.ts';
import { answerClock } from './clock-page.ts';
import { answerCluster } from './cluster-page.ts';
import { answerExporterChange, answerExporters } from './exporters-page.ts';
import { answerHealth } from './health-page.ts';
import { answerJson, type ManagementView, type PageRequest, type ProcessView } from './page-request.ts';
import { answerRecords } from './records-page.ts';

const LOOPBACK = /^(::ffff:)?127\.0\.0\.1$|^::1$/;

/** A running management server. */
export interface Management {
  /** `host:port` that the server listens on. */
  readonly address: string;
  /** Ends open responses and closes the server. */
  close(): Promise<void>;
}

/** Where the server listens, and what it shows. */
export interface ManagementOptions<View extends ProcessView = ManagementView> {
  readonly host: string;
  readonly port: number;
  readonly view: View;
  /** Encrypts the connections. Default: they are not encrypted. */
  readonly tls?: (Omit<ListenerOptions, 'tls'> & { readonly files: TlsFiles }) | undefined;
}

type Page<View extends ProcessView> = (request: PageRequest<View>) => void | Promise<void>;

/** Pages by method and path, each with the operation that it serves. */
export type Pages<View extends ProcessView> = Readonly<Record<string, readonly [Operation, Page<View>]>>;

/** The pages of brokers and proxies. */
export const processPages: Pages<ProcessView> = {
  'GET /': [operations.locateWebPage, leadToWebPage],
  'GET /health/live': [operations.health, (request) => answerHealth(request, 'live')],
  'GET /health/ready': [operations.health, (request) => answerHealth(request, 'ready')],
  'GET /health/startup': [operations.health, (request) => answerHealth(request, 'startup')],
  'POST /clock': [operations.advanceClock, answerClock],
};

export const brokerPages: Pages<ManagementView> = {
  ...processPages,
  // Loaded with the first request. Its libraries are a seventh of all modules, and would slow down
  // the start.
  'GET /metrics': [operations.metrics, async (request) => (await import('./metrics-page.ts')).answerMetrics(request)],
  'GET /cluster': [operations.inspectCluster, answerCluster],
  'GET /banned': [operations.listBannedInstances, answerBanned],
  'GET /records': [operations.follow, answerRecords],
  'GET /exporters': [operations.listExporters, answerExporters],
  'POST /exporters': [operations.changeExporter, answerExporterChange],
};

/**
 * Starts the server. Rejects with the system's error when the port cannot be used, for example with
 * the code EADDRINUSE, and when the files for TLS cannot be used.
 */
export function openManagement(options: ManagementOptions): Promise<Management> {
  return servePages(brokerPages, options);
}

/** Like {@link openManagement} with other pages, for a proxy or a standby. */
export async function servePages<View extends ProcessView>(
  pages: Pages<View>,
  { host, port, view, tls }: ManagementOptions<View>,
): Promise<Management> {
  const closing = createSharedAbort();
  const listener: RequestListener = (request, response) => void answerPage(pages, { request, response, view, closing: closing.signal });
  const server =
    tls === undefined ? createServer(listener) : await secureServer((secure) => createSecureServer(secure, listener), tls.files, tls);
  const { address } = await listen(server, host, port, { exclusive: true });
  return {
    address,
    close: () =>
      new Promise((resolve) => {
        closing.abort();
        server.close(() => resolve());
        server.closeIdleConnections();
        setImmediate(() => server.closeAllConnections());
      }),
  };
}

/** Returns who asks for a page, or why they may not see it. Undefined if the page is open to all, or authentication is off. */
async function callerOf(request: IncomingMessage, operation: Operation, view: ProcessView): Promise<Caller | Refusal | undefined> {
  const isOpen = operation.permission.includes('open');
  const isScrape = operation === operations.metrics;
  // Open pages skip the check of the host name too: probes use any name of this machine, and these pages reveal no process data.
  if (isOpen && !isScrape) return undefined;
  const { authorization } = request.headers;
  const isAnonymous = isOpen && (authorization === undefined || showsProcesses(undefined, view));
  if (!isAnonymous && view.isUnprotected === true && !LOOPBACK.test(request.socket.localAddress ?? ''))
    return refuse(
      status.PERMISSION_DENIED,
      'the management port has no TLS, so it takes credentials only at 127.0.0.1: start with --management-tls on, or with --tls-proxy on if a proxy in front ends TLS',
    );
  const found = isAnonymous
    ? undefined
    : await view.access?.identify({ authorization, certificateName: certificateNameOf(request.socket) });
  if (isProblem<Refusal>(found)) return found;
  const foreign = foreignPageProblem(request, { allowedHosts: view.allowedHosts, isIdentified: found !== undefined });
  return foreign === undefined ? (found?.grant(operation).refusal ?? found) : refuse(status.PERMISSION_DENIED, foreign);
}

/** Whether a caller may see the metrics that name processes. They cover all tenants and processes, so that needs a rule without limits. */
function showsProcesses(caller: Caller | undefined, { access }: ProcessView): boolean {
  if (access === undefined || access.settings.publicMetrics === true) return true;
  return caller !== undefined && caller.grant(operations.processMetrics).limits === undefined;
}

function sendRefusal(request: IncomingMessage, response: ServerResponse, refusal: Refusal, { access }: ProcessView): void {
  const { httpStatus, message } = refusedRequest(refusal);
  if (httpStatus === 401 && access !== undefined)
    response.setHeader('www-authenticate', challenges(request, { ...access.settings, signIn: undefined }));
  answerJson(response, httpStatus, { error: message });
}

/** People who open this port in a browser want the web page, which is on the port of the REST API. */
function leadToWebPage({ request, response, view }: PageRequest<ProcessView>): void {
  const port = view.restPort();
  if (port === undefined) return answerJson(response, 503, { error: 'the web page is not open yet: the broker is starting' });
  const { hostname } = new URL(`http://${request.headers.host ?? 'localhost'}`);
  const scheme = view.isRestEncrypted === true ? 'https' : 'http';
  response.writeHead(302, { location: `${scheme}://${hostname}:${port}/`, 'cache-control': 'no-store' }).end();
}

/** For a request that matches no page: the operation whose permission the caller needs to get 404 or 405 rather than a refusal. */
function operationAt<View extends ProcessView>(pages: Pages<View>, path: string): Operation {
  return (
    (pages[`GET ${path}`] ?? pages[`POST ${path}`])?.[0] ?? (path.startsWith('/health/') ? operations.health : operations.inspectCluster)
  );
}

async function answerPage<View extends ProcessView>(
  pages: Pages<View>,
  { request, response, view, closing }: Pick<PageRequest<View>, 'request' | 'response' | 'view' | 'closing'>,
): Promise<void> {
  const url = urlOf(request);
  const [operation, page] = pages[`${request.method === 'HEAD' ? 'GET' : request.method} ${url.pathname}`] ?? [
    operationAt(pages, url.pathname),
  ];
  response.setHeader('x-content-type-options', 'nosniff');
  try {
    const caller = await callerOf(request, operation, view);
    if (isProblem<Refusal>(caller)) return sendRefusal(request, response, caller, view);
    if (page !== undefined) {
      audit(view.log, operation, caller, { path: url.pathname + url.search });
      const lapse = new AbortController();
      const cancelWatch = view.access?.watch(caller, () => lapse.abort());
      const asked = { request, response, url, view, caller, showsProcesses: showsProcesses(caller, view) };
      try {
        return await page({ ...asked, closing: AbortSignal.any([closing, lapse.signal]) });
      } finally {
        cancelWatch?.();
      }
    }
    const methods = Object.keys(pages).flatMap((key) => (key.endsWith(` ${url.pathname}`) ? [key.slice(0, key.indexOf(' '))] : []));
    if (methods.length === 0) return answerJson(response, 404, { error: `unknown page ${url.pathname}`, pages: Object.keys(pages) });
    response.setHeader('allow', methods.join(', '));
    answerJson(response, 405, { error: `${request.method} is not supported for ${url.pathname}: use ${methods.join(' or ')}` });
  } catch (error) {
    if (response.headersSent) response.destroy();
    else if (error instanceof RequestError) answerJson(response, error.httpStatus, { error: error.message });
    else answerJson(response, 500, { error: String(error) });
  }
}
