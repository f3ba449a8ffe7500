/** Watches runs below feature level 5, by asking again and again for those that have changed. All times are the brokers'. */
import { setTimeout } from 'node:timers/promises';
import type { Api } from '../api/gen/api.ts';
import { MillraceError } from '../errors/errors.ts';

/** The pause between two looks, ms. After a slow look it is a multiple of that, so that a watch does not keep the history busy. */
const PAUSE_MS = 500;
const PAUSE_PER_LOOK_TIME = 4;
/** A look is also slow if it has waited through an outage. */
const PAUSE_MS_MAX = 5_000;
/** A look begins where the one so many before it has ended: a change can show later than a newer one of another partition. */
const OVERLAPPING_LOOKS = 10;
/** Most runs that one look may find. */
const WATCHED_MAX = 100_000;

const OPEN: readonly Api.RunState[] = ['delayed', 'waiting', 'running', 'sleeping', 'retrying', 'failed'];

type List = (request: Api.ListRunsRequest) => AsyncIterableIterator<Api.Run>;

function versionOf({ state, attempt, progress }: Api.Run): string {
  return [state, attempt, progress?.done, progress?.of, progress?.message].join(' ');
}

/** The oldest first. */
async function look(runs: AsyncIterable<Api.Run>, isWanted: (run: Api.Run) => boolean = () => true): Promise<readonly Api.Run[]> {
  const found: Api.Run[] = [];
  for await (const run of runs)
    if (isWanted(run) && found.push(run) > WATCHED_MAX)
      throw new MillraceError('RESOURCE_EXHAUSTED', `Expected to watch at most ${WATCHED_MAX} runs at once: narrow the filter`, {
        retryable: false,
      });
  return found.reverse();
}

export async function* watchRuns(filter: Api.RunFilter, list: List, signal: AbortSignal | undefined): AsyncGenerator<Api.Run> {
  try {
    yield* changes(filter, list, signal);
  } catch (error) {
    if (signal?.aborted !== true) throw error;
  }
}

async function* changes(filter: Api.RunFilter, list: List, signal: AbortSignal | undefined): AsyncGenerator<Api.Run> {
  const newest = await list({ filter: { tenantId: filter.tenantId }, pageSize: 1 }).next();
  let latestMs = (newest.done ? undefined : newest.value.changedAt?.getTime()) ?? 0;
  const starts = [latestMs];
  const ended = await look(list({ filter, changedSince: latestMs }), ({ endedAt }) => endedAt !== undefined);
  const states = OPEN.filter((state) => !filter.states?.length || filter.states.includes(state));
  const open = states.length === 0 ? [] : await look(list({ filter: { ...filter, states } }), ({ endedAt }) => endedAt === undefined);
  yield* open;
  for (let seen = [...ended, ...open], pauseMs = PAUSE_MS; ;) {
    const versions = new Map(seen.map((run) => [run.key, versionOf(run)]));
    await setTimeout(pauseMs, undefined, { signal });
    const beganMs = performance.now();
    seen = [...(await look(list({ filter, changedSince: starts[0] })))];
    pauseMs = Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS, PAUSE_PER_LOOK_TIME * (performance.now() - beganMs)));
    for (const { changedAt } of seen) latestMs = Math.max(latestMs, changedAt?.getTime() ?? 0);
    if (starts.push(latestMs) > OVERLAPPING_LOOKS) starts.shift();
    yield* seen.filter((run) => versions.get(run.key) !== versionOf(run));
  }
}
