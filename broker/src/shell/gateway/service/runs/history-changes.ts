/** Tells the watches of a gateway when a history has changed. They share one cheap question, so an idle watch asks none. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import type { Statistics } from '../../../downstream/read-model/questions.ts';
import { sleep } from '../../../platform/timers.ts';
import type { ServiceContext } from '../gateway-context.ts';
import { operations } from '../operations.ts';
import type { Refusal } from '../refusal.ts';
import { SharedWaits } from '../shared-waits.ts';
import type { Requester } from '../submit.ts';
import { RunHistory } from './run-history.ts';

/** Only a history on this broker says when it has changed. The others are asked after this time, ms. */
const UNTOLD_MS = 500;
/** Least time between two questions, ms. */
const PAUSE_MS = 25;

/** By partition. */
export type LastChanges = ReadonlyMap<number, Statistics['lastRunChange']['item']>;

const waits = new SharedWaits<LastChanges | Refusal>();
interface Probe {
  /** The answer to the last question. */
  found: LastChanges;
  watches: number;
}

/** By the name of the caller, because a proxy must ask in somebody's name. */
const probes = new WeakMap<ServiceContext, Map<string | undefined, Probe>>();

/** Yields `first`, and then whenever a history is beyond the last one. It ends when the signal aborts. */
export async function* historyChanges(
  first: LastChanges,
  context: ServiceContext,
  requester: Requester,
  signal: AbortSignal,
): AsyncGenerator<LastChanges | Refusal> {
  const [byCaller, name] = [probes.get(context) ?? new Map<string | undefined, Probe>(), requester.caller?.name];
  const probe = byCaller.get(name) ?? { found: first, watches: 0 };
  probes.set(context, byCaller);
  const ask = async (): Promise<LastChanges | Refusal> => {
    const history = new RunHistory(context, operations.watchRuns, requester);
    while (probe.watches > 0) {
      const notice = nextNotice(context);
      await sleep(context.timers, PAUSE_MS);
      const [before, found] = [probe.found, await history.lastChanges(false)];
      if (isProblem<Refusal>(found)) return found;
      probe.found = found;
      if (isBeyond(found, before)) break;
      await notice;
    }
    return probe.found;
  };
  byCaller.set(name, probe);
  probe.watches++;
  try {
    for (let last: LastChanges | Refusal | undefined = first; last !== undefined && !signal.aborted; ) {
      yield last;
      last = !isProblem<Refusal>(last) && isBeyond(probe.found, last) ? probe.found : await waits.join(context, probe, ask, signal);
    }
  } finally {
    if (--probe.watches === 0) byCaller.delete(name);
  }
}

function isBeyond(found: LastChanges, known: LastChanges): boolean {
  return [...found.values()].some(({ partition, position }) => position > (known.get(partition)?.position ?? -1));
}

function nextNotice({ readModel, timers }: ServiceContext): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      cancel();
      stopListening?.();
      resolve();
    };
    const [cancel, stopListening] = [timers.schedule(UNTOLD_MS, end), readModel?.()?.onChange(end)];
  });
}
