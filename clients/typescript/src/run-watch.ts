/** Follows runs by asking again and again for those that have changed. All times are the brokers', so this machine's clock does not matter. */
import { setTimeout } from 'node:timers/promises';
import { type ListRunsRequest, type Run, RunFilter, RunState } from '@millrace/proto/v1/runs';
import { MillraceError } from './errors.ts';

/** The pause between two looks, ms. After a slow look it is a multiple of that, so that a watch does not keep the history busy. */
const PAUSE_MS = 500;
const PAUSE_PER_LOOK_TIME = 4;
/** A look is also slow if it has waited through an outage. */
const PAUSE_MS_MAX = 5_000;
/** A look begins where the one so many before it has ended: a change can show later than a newer one of another partition. */
const OVERLAPPING_LOOKS = 10;
/** Most runs that one look may find. */
const WATCHED_MAX = 100_000;

const OPEN = [
  RunState.RUN_STATE_DELAYED,
  RunState.RUN_STATE_WAITING,
  RunState.RUN_STATE_RUNNING,
  RunState.RUN_STATE_SLEEPING,
  RunState.RUN_STATE_RETRYING,
  RunState.RUN_STATE_FAILED,
];

type List = (request: Partial<ListRunsRequest>) => AsyncGenerator<Run>;

function versionOf({ state, attempt, progress }: Run): string {
  return [state, attempt, progress?.done, progress?.of, progress?.message].join(' ');
}

/** The oldest first. */
async function look(runs: AsyncIterable<Run>, isWanted: (run: Run) => boolean = () => true): Promise<readonly Run[]> {
  const found: Run[] = [];
  for await (const run of runs)
    if (isWanted(run) && found.push(run) > WATCHED_MAX)
      throw new MillraceError('RESOURCE_EXHAUSTED', `Expected to watch at most ${WATCHED_MAX} runs at once: narrow the filter`, {
        retryable: false,
      });
  return found.reverse();
}

export async function* watchRuns(filter: RunFilter, list: List, signal: AbortSignal | undefined): AsyncGenerator<Run> {
  try {
    yield* changes(filter, list, signal);
  } catch (error) {
    if (signal?.aborted !== true) throw error;
  }
}

async function* changes(filter: RunFilter, list: List, signal: AbortSignal | undefined): AsyncGenerator<Run> {
  const newest = await list({ filter: RunFilter.create({ tenantId: filter.tenantId }), pageSize: 1 }).next();
  let latestMs = (newest.done ? undefined : newest.value.changedAtMs) ?? 0n;
  const starts = [latestMs];
  const ended = await look(list({ filter, changedSinceMs: latestMs }), ({ endedAtMs }) => endedAtMs !== undefined);
  const states = OPEN.filter((state) => filter.states.length === 0 || filter.states.includes(state));
  const open = states.length === 0 ? [] : await look(list({ filter: { ...filter, states } }), ({ endedAtMs }) => endedAtMs === undefined);
  yield* open;
  for (let seen = [...ended, ...open], pauseMs = PAUSE_MS; ; ) {
    const versions = new Map(seen.map((run) => [run.key, versionOf(run)]));
    await setTimeout(pauseMs, undefined, { signal });
    const beganMs = performance.now();
    seen = [...(await look(list({ filter, changedSinceMs: starts[0] })))];
    pauseMs = Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS, PAUSE_PER_LOOK_TIME * (performance.now() - beganMs)));
    for (const { changedAtMs = 0n } of seen) if (changedAtMs > latestMs) latestMs = changedAtMs;
    if (starts.push(latestMs) > OVERLAPPING_LOOKS) starts.shift();
    yield* seen.filter((run) => versions.get(run.key) !== versionOf(run));
  }
}
