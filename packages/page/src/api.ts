/**
 * Sends the web page's queries and commands to the broker that served it. Queries read the *history*, a database that follows the broker's
 * log with a short delay.
 */

import { decodeStoredXml } from '../../../broker/src/core/model/xml/xml-encoding.ts';
import { withoutCommand } from '../../../broker/src/core/protocol/rejection-prefix.ts';
import type { MemberBuild } from '../../../broker/src/shell/cluster/upgrade/feature-level.ts';
import type { CollectionName, Item } from '../../../broker/src/shell/downstream/read-model/collections.ts';
import type { Filter, Freshness, Page, Search, Statistics } from '../../../broker/src/shell/downstream/read-model/queries.ts';
import type { FleetJson } from '../../../broker/src/shell/gateway/service/admin/fleet-state.ts';
import type { ZoneRisk } from '../../../broker/src/shell/gateway/service/admin/zone-risks.ts';
import type { BrokerView, ClusterView } from '../../../broker/src/shell/gateway/service/context/gateway-context.ts';
import { noteBrokerTime } from './broker-clock.ts';
import { noteAnswer, noteLost } from './connection.ts';
import { server } from './fleet.ts';
import { parseWithAllDigits } from './long-numbers.ts';
import { isSignedOut, personHeader } from './person.ts';
import { t } from './words.ts';

/** The cluster as the broker that served the page sees it. */
export type ClusterState = Omit<ClusterView, 'brokers' | 'askBrokers' | 'messageMove' | 'upgrade'> & {
  readonly featureLevel: number;
  readonly builds: readonly MemberBuild[];
  readonly brokers: readonly BrokerView[];
  readonly zoneRisks: readonly ZoneRisk[];
  readonly messageMove?: Awaited<ReturnType<ClusterView['messageMove']>>;
};

export type Fleet = FleetJson;
export type FleetCluster = Fleet['clusters'][number];

export type { CollectionName, Filter, Item, Page, Statistics };
export type JobGroup = Statistics['jobs']['item'];
export type RunType = Statistics['runTypes']['item'];

/** What the broker did not do, with its own reason. */
export class Refusal extends Error {
  override readonly name = 'Refusal';
}

/** The broker did not answer. */
export class NoConnection extends Error {
  override readonly name = 'NoConnection';
}

/**
 * The log positions of this page's latest commands, by partition. Queries wait until the history has reached them (read your own writes).
 */
const written = new Map<string, bigint>();

/**
 * An instance gets a new key when it moves to another partition. This header keeps the broker from following such moves, because the page
 * shows each key by itself, with links between them.
 */
const AS_WRITTEN = { 'millrace-follow-moves': 'false' };

/** Whether the response is from a load balancer that cannot reach the broker. The broker's own errors are problem documents (RFC 9457). */
function isOfLoadBalancer({ status, headers }: Response): boolean {
  return [502, 503, 504].includes(status) && headers.get('content-type')?.startsWith('application/problem+json') !== true;
}

async function send(method: string, path: string, body: unknown, headers: Readonly<Record<string, string>>): Promise<Response> {
  const isForm = body instanceof FormData;
  const content = body === undefined ? {} : { body: isForm || typeof body === 'string' ? body : JSON.stringify(body) };
  // For a form, the browser sets the content type itself, because it must include the multipart boundary.
  const type = isForm ? {} : { 'content-type': 'application/json' };
  // A page of another site cannot send this header, so the broker can tell that the request is ours.
  const all = { ...type, ...headers, 'x-requested-with': 'millrace', 'millrace-partial': 'true', ...AS_WRITTEN };
  const sentAtMs = Date.now();
  const response = await fetch(path, { method, headers: all, ...content }).catch(() => undefined);
  if (response === undefined || isOfLoadBalancer(response)) {
    noteLost();
    throw new NoConnection(t('the broker is not responding'));
  }
  const time = response.headers.get('millrace-time');
  // The answer to a GET may come from a cache.
  if (time !== null && method !== 'GET') noteBrokerTime(Number(time), sentAtMs);
  isSignedOut.value = response.status === 401;
  // As without a connection, the view stays as it is.
  if (response.status === 401) throw new NoConnection(t('Your session has ended.'));
  return response;
}

async function refusalOf(response: Response): Promise<Refusal> {
  const text = await response.text();
  try {
    return new Refusal(withoutCommand((JSON.parse(text) as { readonly detail?: string }).detail ?? text));
  } catch {
    return new Refusal(`${response.status} ${response.statusText}`);
  }
}

/** Status of an answer that did not reach the position of an earlier command in time. */
const LATE = 504;

/** A query that waits for its answer. */
interface Asked {
  readonly query: { readonly kind: 'search' | 'statistics'; readonly name: string; readonly about: object };
  resolve(answer: Freshness): void;
  reject(problem: unknown): void;
}

/** What the broker answers to one of several queries. */
type Answered = Freshness & { readonly problem?: { readonly status: number; readonly detail: string } };

/** The queries that were made in the current task. They go out in one request, because each request keeps the browser busy for 6 ms. */
let asked: Asked[] = [];

function ask<T extends Freshness>(kind: 'search' | 'statistics', name: string, about: object): Promise<T> {
  return new Promise<Freshness>((resolve, reject) => {
    if (asked.push({ query: { kind, name, about }, resolve, reject }) === 1) queueMicrotask(() => void answerAll());
  }) as Promise<T>;
}

async function answerAll(): Promise<void> {
  const all = asked;
  asked = [];
  try {
    const answers = await answersTo(all.map(({ query }) => query));
    for (const [index, { resolve, reject }] of all.entries()) {
      const answer = answers[index] as Answered;
      if (answer.problem !== undefined) reject(new Refusal(answer.problem.detail));
      else {
        noteAnswer(answer);
        resolve(answer);
      }
    }
  } catch (error) {
    for (const { reject } of all) reject(error);
  }
}

async function answersTo(queries: readonly Asked['query'][]): Promise<readonly Answered[]> {
  const after = [...written];
  const header = after.map((entry) => entry.join('=')).join(',');
  const answers = await answersAfter(header, queries);
  if (header !== '' && answers.some(({ problem }) => problem?.status === LATE)) return answersAfter('', queries);
  for (const [partition, position] of after) if (written.get(partition) === position) written.delete(partition);
  return answers;
}

async function answersAfter(positions: string, queries: readonly Asked['query'][]): Promise<readonly Answered[]> {
  const headers = positions === '' ? {} : { 'millrace-after': positions };
  const response = await send('POST', '/millrace/v1/questions', { questions: queries }, headers);
  if (!response.ok) throw await refusalOf(response);
  return ((await response.json()) as { readonly answers: readonly Answered[] }).answers;
}

/** Returns the items of a collection that match. */
export async function search<C extends CollectionName>(collection: C, { fullValues, ...about }: Search<C>): Promise<Page<C>> {
  if (fullValues !== true) return await ask('search', collection, about);
  // Untruncated values are requested by a parameter of the URL, so such a search cannot share a request with others.
  const response = await send('POST', `/millrace/v1/search/${collection}?truncateValues=false`, about, {});
  if (!response.ok) throw await refusalOf(response);
  return (await response.json()) as Page<C>;
}

/** Returns counts that are grouped. */
export async function statistics<S extends keyof Statistics>(
  name: S,
  about: Statistics[S]['about'],
): Promise<readonly Statistics[S]['item'][]> {
  return (await ask<Freshness & { readonly items: readonly Statistics[S]['item'][] }>('statistics', name, about)).items;
}

/** Sends a command. A string `body` is already JSON. Rejects with a {@link Refusal} that has the reason of the broker. */
export function command(method: string, path: string, body: object | string): Promise<Readonly<Record<string, unknown>>> {
  return change(method, `/v2${path}`, body);
}

/** Sends a command that only Millrace has. */
export function ownCommand(path: string, body: object | string, method = 'POST'): Promise<Readonly<Record<string, unknown>>> {
  return change(method, `/millrace/v1${path}`, body);
}

async function change(method: string, path: string, body: object | string): Promise<Readonly<Record<string, unknown>>> {
  const response = await send(method, path, body, personHeader());
  if (!response.ok) throw await refusalOf(response);
  for (const token of (response.headers.get('millrace-position') ?? '').split(',')) {
    const [partition, position] = token.split('=');
    if (partition !== undefined && position !== undefined) written.set(partition, BigInt(position));
  }
  const text = await response.text();
  return text === '' ? {} : (JSON.parse(text) as Readonly<Record<string, unknown>>);
}

/** Ends the session at the broker, and then goes to the identity provider, which ends its own session. */
export async function signOut(): Promise<void> {
  const { location: next } = await change('POST', '/auth/sign-out', {});
  location.assign(String(next));
}

/** Sends a GET request, and parses its response. */
export async function read<T>(path: string, parse: (text: string) => unknown = JSON.parse): Promise<T> {
  const response = await send('GET', path, undefined, {});
  if (!response.ok) throw await refusalOf(response);
  return parse(await response.text()) as T;
}

/** A record of the log, as exporters get it. */
export interface LogRecord {
  readonly position: number;
  readonly timestamp: number;
  readonly recordType: 'EVENT' | 'COMMAND' | 'COMMAND_REJECTION';
  readonly valueType: string;
  readonly intent: string;
}

/** Returns the records of an instance that are still in the log. */
export function recordsOf(
  processInstanceKey: string,
): Promise<{ readonly lacksBeginning: boolean; readonly hasMore: boolean; readonly records: readonly LogRecord[] }> {
  return read(`/millrace/v1/process-instances/${processInstanceKey}/records`, parseWithAllDigits);
}

/** The brokers with their replicas. */
export function clusterOf(): Promise<ClusterState> {
  return read('/millrace/v1/cluster');
}

/** The clusters of the fleet. With `isLocal`, none of the others is asked. */
export async function fleetOf(isLocal: boolean): Promise<Fleet> {
  const fleet = await read<Fleet>(`/millrace/v1/clusters?localOnly=${isLocal}`);
  server.value = fleet.fromProxy ? 'proxy' : fleet.clusters.length > 0 ? 'member' : 'alone';
  return fleet;
}

let askedKind: Promise<unknown> | undefined;

/**
 * Says whether a proxy, a broker of a fleet of clusters, or a broker without a fleet has served the page. It asks only until that is known.
 */
export async function serverKind(): Promise<typeof server.value> {
  if (server.peek() === undefined) await (askedKind ??= fleetOf(true).finally(() => (askedKind = undefined)));
  return server.peek();
}

/** Searches user tasks by their own REST route, the only search that a person with just the permission `tasks` may use. */
export async function searchUserTasks(about: Search<'userTasks'>): Promise<Pick<Page<'userTasks'>, 'items' | 'totalItems'>> {
  const after = [...written];
  const headers = after.length === 0 ? {} : { 'millrace-after': after.map((entry) => entry.join('=')).join(',') };
  const response = await send('POST', '/v2/user-tasks/search', about, headers);
  for (const [partition, position] of after) if (written.get(partition) === position) written.delete(partition);
  if (response.status === LATE && after.length > 0) return await searchUserTasks(about);
  if (!response.ok) throw await refusalOf(response);
  noteAnswer({ behindMs: Number(response.headers.get('millrace-behind-ms')), completeSince: null });
  const { items, page } = (await response.json()) as {
    readonly items: Item<'userTasks'>[];
    readonly page: { readonly totalItems: number };
  };
  return { items, totalItems: page.totalItems };
}

/** Returns the form of a user task; undefined if it has none. */
export async function formOf(userTaskKey: string): Promise<object | undefined> {
  const answer = await read<{ readonly schema: string | object } | undefined>(`/v2/user-tasks/${userTaskKey}/form`, (text) =>
    text === '' ? undefined : JSON.parse(text),
  );
  return typeof answer?.schema === 'string' ? (JSON.parse(answer.schema) as object) : answer?.schema;
}

/** The variables that a user task sees. */
export interface FormVariables {
  /** An object with all of them. */
  readonly json: string;
  /** The names of those that belong to the whole instance. */
  readonly shared: ReadonlySet<string>;
}

export async function variablesOf(userTaskKey: string): Promise<FormVariables> {
  const path = `/v2/user-tasks/${userTaskKey}/effective-variables/search?truncateValues=false`;
  const response = await send('POST', path, { page: { limit: VARIABLES_MAX } }, {});
  if (!response.ok) throw await refusalOf(response);
  const { items } = (await response.json()) as { readonly items: readonly Item<'variables'>[] };
  return {
    json: `{${items.map(({ name, value }) => `${JSON.stringify(name)}:${value}`).join()}}`,
    shared: new Set(items.filter(({ scopeKey, processInstanceKey }) => scopeKey === processInstanceKey).map(({ name }) => name)),
  };
}

/** Most variables that a form gets. */
const VARIABLES_MAX = 10_000;

const files = new Map<string, Promise<string>>();
/** Most files that are kept in memory. */
const FILES_MAX = 50;

/** Returns the BPMN file of a process definition. */
export function diagramOf(processDefinitionKey: string): Promise<string> {
  return deployedXml(`/v2/process-definitions/${processDefinitionKey}/xml`);
}

/** Returns a BPMN or DMN file. It never changes, so it is asked once. */
export function deployedXml(path: string): Promise<string> {
  const known = files.get(path);
  if (known !== undefined) return known;
  const asked = send('GET', path, undefined, {}).then(async (response) => {
    if (!response.ok) throw await refusalOf(response);
    return decodeStoredXml(new Uint8Array(await response.arrayBuffer()));
  });
  asked.catch(() => files.delete(path));
  if (files.size >= FILES_MAX) files.clear();
  files.set(path, asked);
  return asked;
}
