/** Changes the runs of one page of a bulk call, within the time that its caller waits. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import type { RunPage } from './run-pages.ts';

/** A page begins no further slice of its runs after so long, ms. Clients wait for 10 s by default. */
const PAGE_MS_MAX = 2_000;
/** The runs of the first slice, and how much larger than the one before a slice can be. */
const SLICE_GROWTH = 4;

/** Refusals that are about one run, and do not stop the others. */
export const SKIPPED: ReadonlySet<number> = new Set([
  status.NOT_FOUND,
  status.ALREADY_EXISTS,
  status.FAILED_PRECONDITION,
  status.INVALID_ARGUMENT,
]);

/** Whether a run was changed. `withCaller`: it has ended with the run that called it, and is neither counted nor skipped. */
export type Outcome = boolean | 'withCaller' | Refusal;

export interface Done {
  readonly count: number;
  readonly skipped: number;
}

/** Changes the runs of a page in growing slices, and stops when the time is over, because the cost of a run is not known in advance. */
export async function changePage<R>(
  { runs, nextPageToken, tokenBehind, atOnce = runs.length }: RunPage<R>,
  { clock }: ServiceContext,
  change: (slice: readonly R[]) => Promise<Done | Refusal>,
): Promise<(Done & { readonly nextPageToken: string }) | Refusal> {
  const done = { count: 0, skipped: 0 };
  const startMs = clock.monotonicMs();
  for (let [from, size] = [0, tokenBehind === undefined ? runs.length : SLICE_GROWTH]; from < runs.length;) {
    const slice = runs.slice(from, from + size);
    from += slice.length;
    // The token is taken before the change, because a deletion leaves no row to take it from.
    const token = from < runs.length && tokenBehind !== undefined ? await tokenBehind(slice) : nextPageToken;
    if (isProblem<Refusal>(token)) return afterChanges(token, done);
    const sliceStartMs = clock.monotonicMs();
    const part = await change(slice);
    if (isProblem<Refusal>(part)) return afterChanges(part, done);
    done.count += part.count;
    done.skipped += part.skipped;
    const nowMs = clock.monotonicMs();
    const fitting = Math.floor((slice.length * (startMs + PAGE_MS_MAX - nowMs)) / Math.max(1, nowMs - sliceStartMs));
    if (fitting < 1) return { ...done, nextPageToken: token };
    size = Math.min(fitting, size * SLICE_GROWTH, atOnce);
  }
  return { ...done, nextPageToken };
}

/** The runs of one sequence are changed one after another. */
export async function changeEach<R>(
  sequences: readonly (readonly R[])[],
  atOnce: number,
  change: (run: R) => Promise<Outcome>,
  skipped: ReadonlySet<number> = SKIPPED,
): Promise<Done | Refusal> {
  const done = { count: 0, skipped: 0 };
  const left = sequences.values();
  let refusal: Refusal | undefined;
  const work = async (): Promise<void> => {
    for (const sequence of left)
      for (const run of sequence) {
        const result = refusal ?? (await change(run));
        if (isProblem(result) && !skipped.has(result.code)) refusal = result;
        else if (result !== 'withCaller') done[result === true ? 'count' : 'skipped']++;
      }
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  return refusal === undefined ? done : afterChanges(refusal, done);
}

/** After some changes, the refusal becomes UNAVAILABLE, because RESOURCE_EXHAUSTED would tell the client that nothing was written. */
function afterChanges(refusal: Refusal, { count }: Done): Refusal {
  return count === 0 ? refusal : refuse(status.UNAVAILABLE, `only some of the runs were changed, so repeat the call: ${refusal.problem}`);
}
