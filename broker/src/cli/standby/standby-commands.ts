/**
 * `millrace admin promote` and `millrace status --standby`. A standby keeps a copy of a cluster current from its backup archive, and a
 * promotion makes it the cluster, on a new timeline. A planned promotion lets the cluster hand over and loses nothing. A forced one loses
 * what the archive lacks.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { decidePromotion, getPromotion } from '../../shell/downstream/archive/format/promotions.ts';
import { listTimelines, readOwner } from '../../shell/downstream/archive/format/timelines.ts';
import { openArchiveStore } from '../../shell/downstream/archive/stores/open-store.ts';
import { LOST_DEPLOYMENTS, timeText } from '../../shell/downstream/restore/source.ts';
import type { StandbyStatus } from '../../shell/downstream/standby/standby.ts';
import type { Promoted } from '../../shell/downstream/standby/standby-parts.ts';
import { isConfirmed } from '../confirmation.ts';
import { UsageError } from '../exit.ts';
import { callManagement, managementUrl } from '../management-call.ts';
import { print, printError, printTable } from '../output.ts';
import { LOST_TIMES } from '../restore-resume.ts';

/** Longest waits for a status, for a promotion and for the start of the broker, and the time between two polls. In milliseconds. */
const STATUS_MS_MAX = 15_000;
const PROMOTION_MS_MAX = 290_000;
const START_MS_MAX = 120_000;
const POLL_MS = 100;
/** With a greater lag, the status fails. In milliseconds. */
const LAG_MS_MAX = 60_000;
const REMEDY = "name the management port of 'millrace restore --follow' with --standby";

const COST_OF_FORCE = [
  '- If the cluster still runs, leave out --force: a planned promotion loses nothing.',
  '- Instances and messages of the lost time are gone. Its jobs run again, and so do those that are activated now.',
  `- ${LOST_DEPLOYMENTS}`,
  `- ${LOST_TIMES}`,
  '- A site that reaches neither the archive nor its fleet goes on serving those who are cut off with it. That work is lost, too: stop it if you can.',
  "- The home of a fleet can undo suspensions and job limits that it has missed. To keep them, run 'millrace clusters force-home OTHER' first.",
];

/** The options as they were typed. */
export interface PromoteOptions {
  readonly standby: string;
  readonly force?: boolean;
  readonly asIs?: boolean;
  readonly ignoreMoves?: boolean;
  readonly ignoreClone?: boolean;
  readonly yes?: boolean;
  /** With `--cancel`: the archive in which a planned promotion is called off. */
  readonly cancel?: string;
  readonly json?: boolean;
}

/** Resolves with false if the standby has no copy, cannot follow, or is far behind. */
export async function printStandby(address: string, json: boolean): Promise<boolean> {
  const status = await statusOf(address);
  const { state, timeline, archive, lagMs, partitions } = status;
  if (json) print(JSON.stringify(status));
  else {
    print(`standby of timeline ${timeline || '-'} in ${archive}: ${state}${state === 'loading' ? '' : `, ${secondsOf(lagMs)} behind`}`);
    const rows = partitions.map(({ partitionId, position, hasHistory }) => [`${partitionId}`, `${position}`, hasHistory ? 'yes' : 'no']);
    printTable(['PARTITION', 'POSITION', 'HISTORY'], rows);
  }
  const late =
    lagMs > LAG_MS_MAX ? "the standby is far behind: check with 'millrace status' that the cluster runs and writes its archive" : '';
  const problem = status.problem || (state === 'loading' ? 'the standby has no consistent copy yet, and cannot be promoted' : late);
  printWarnings(status);
  if (problem !== '') printError(problem);
  return problem === '';
}

/** Resolves when the promoted broker takes commands. */
export async function runPromote({
  standby: address,
  force = false,
  asIs = false,
  ignoreMoves = false,
  ignoreClone = false,
  yes,
  cancel,
  json = false,
}: PromoteOptions): Promise<void> {
  if (cancel !== undefined) return cancelPromotion(cancel);
  if (asIs && !force) throw new UsageError('--as-is can lose work: add --force');
  if (ignoreMoves && !asIs) throw new UsageError('--ignore-moves needs --as-is: every other promotion is safe for moves');
  const status = await statusOf(address);
  const { lagMs, problem } = status;
  printWarnings(status);
  const risk = `A forced promotion stops the cluster for good, and loses what the ${asIs ? 'standby' : 'archive'} lacks. The standby is ${secondsOf(lagMs)} behind.`;
  if (force) printError([risk, ...COST_OF_FORCE].join('\n'));
  if (force && yes !== true && !(await isConfirmed('Promote it?', json))) throw new UsageError('Nothing was changed: confirm with --yes');
  if (force && !asIs && problem !== '') printError(`Warning: ${problem}. If the archive is lost, add --as-is`);
  const forced = asIs ? 'as-is' : 'forced';
  const promoted = await ask<Promoted>(
    'POST',
    `/promote?mode=${force ? forced : 'planned'}&ignoreMoves=${ignoreMoves}&ignoreClone=${ignoreClone}`,
    address,
    'promoted',
  );
  await brokerStarted(address);
  if (json) print(JSON.stringify(promoted));
  else printPromoted(promoted);
}

function printWarnings({ warnings = [] }: StandbyStatus): void {
  for (const warning of warnings) printError(`Warning: ${warning}`);
}

function printPromoted({ promotion, untilMs, isPaused }: Promoted): void {
  print(`done: the standby is the cluster now, on timeline ${promotion.successor}`);
  if (promotion.isPlanned) print('Nothing was lost.');
  else print(`It has all work up to about ${timeText(untilMs)}. When the former site returns, 'millrace log lost' lists the rest.`);
  if (isPaused) print("It is paused, as the former cluster was: run 'millrace admin resume'.");
  print("It has one replica. With further brokers, run 'millrace admin balance'. In a fleet, 'millrace clusters' shows when it is active.");
  print('Proxies learn its address from the other clusters. If none of them runs, restart the proxies with it in --clusters.');
}

function statusOf(address: string): Promise<StandbyStatus> {
  return ask('GET', '/standby', address, 'standby');
}

async function ask<T>(method: 'GET' | 'POST', path: string, address: string, member: string): Promise<T> {
  const url = managementUrl(path, address, '--standby');
  const response = await (method === 'GET'
    ? callManagement(method, url, STATUS_MS_MAX, `no standby answers at ${url.host}: ${REMEDY}`)
    : callManagement(method, url, PROMOTION_MS_MAX, `the standby at ${url.host} has not answered, and may still be promoted: see its log`));
  const answer = (await response.json().catch(() => null)) as Record<string, unknown> | null;
  if (answer?.[member] !== undefined) return answer[member] as T;
  if (response.status !== 404 && typeof answer?.['error'] === 'string') throw new Error(answer['error']);
  throw new Error(`${url.host} is not a standby, or has been promoted already: ${REMEDY}`);
}

/** Waits until the promoted standby runs as a broker, which opens the same management port. */
async function brokerStarted(address: string): Promise<void> {
  const url = managementUrl('/health/startup', address, '--standby');
  const hasStarted = async (): Promise<boolean> => {
    const response = await callManagement('GET', url, STATUS_MS_MAX, 'no answer');
    const { components } = (await response.json()) as { readonly components: object };
    return response.ok && !('standby' in components);
  };
  for (const over = AbortSignal.timeout(START_MS_MAX); !(await hasStarted().catch(() => false)); await pause(POLL_MS))
    if (over.aborted)
      throw new Error(
        `the standby is promoted, but its broker has not started at ${url.host}: see its log, and start it again with the same command`,
      );
}

async function cancelPromotion(archive: string): Promise<void> {
  const store = await openArchiveStore(archive);
  try {
    await readOwner(store, () => undefined);
    let isCanceled = false;
    for (const timeline of await listTimelines(store)) {
      const promotion = await getPromotion(store, timeline);
      if (promotion?.state !== 'requested') continue;
      const { state, successor } = await decidePromotion(store, timeline, { ...promotion, state: 'canceled' });
      if (state === 'promoted')
        throw new Error(
          `it is too late, because timeline ${successor} has replaced the cluster: start its standby again. If that is gone, use 'millrace restore'`,
        );
      isCanceled = true;
    }
    print(isCanceled ? 'done: the cluster takes commands again' : 'nothing to do: no planned promotion is under way');
  } finally {
    store.close();
  }
}

function secondsOf(spanMs: number): string {
  return `${(spanMs / 1000).toFixed(1)} s`;
}
