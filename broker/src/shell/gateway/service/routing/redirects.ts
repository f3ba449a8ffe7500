/**
 * Repeats commands at the partition that their correlation key or request id belongs to. After partitions
 * were added, that is another one than before. The log of each partition says which, so a gateway that has
 * not learned of the change loses nothing.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { redirectedTo } from '../../../../core/protocol/redirection.ts';
import type { Answer, Partition } from '../../../partition/replica/partition.ts';
import { Backoff } from '../../../platform/backoff.ts';
import type { Random } from '../../../platform/random.ts';
import { sleep, type Timers } from '../../../platform/timers.ts';
import type { Router } from './router.ts';

/** Most times that one command is repeated: for about 20 s. */
const REDIRECTS_MAX = 64;
/**
 * The first redirection is followed at once. Another one means that the next partition does not know of the
 * change yet, or that messages are on their way to it. It waits for these pauses.
 */
const PAUSES = { firstMs: 4, maxMs: 500 };

/** An answer, and the partition that gave it. */
export interface Answered {
  readonly partition: Partition;
  readonly answer: Answer;
}

/** Whether the command must be repeated at another partition. It has changed nothing. */
export function isRedirection(answer: Answer): boolean {
  return answer.kind === 'record' && redirectedTo(answer.record) !== undefined;
}

/** Repeats a command until a partition processes it. `isOver`: whether the caller has stopped waiting. */
export async function followRedirections(
  first: Answered,
  { router, timers, random }: { readonly router: Pick<Router, 'ofId'>; readonly timers: Timers; readonly random: Random },
  submit: (partition: Partition) => Promise<Answer>,
  isOver: () => boolean,
): Promise<Answered> {
  let { partition, answer } = first;
  const backoff = new Backoff(PAUSES, random);
  for (let redirects = 0; redirects < REDIRECTS_MAX && !isOver(); redirects++) {
    const next = answer.kind === 'record' ? redirectedTo(answer.record) : undefined;
    if (next === undefined) return { partition, answer };
    if (redirects > 0) await sleep(timers, backoff.nextMs());
    // A new partition may not be known here yet. Then the former one is asked again.
    const found = router.ofId(next);
    if (!isProblem(found)) partition = found;
    answer = await submit(partition);
  }
  return { partition, answer: { kind: 'unavailable', reason: 'messages are moving to another partition: repeat the call', written: 'no' } };
}
