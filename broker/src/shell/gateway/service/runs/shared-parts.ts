/** Lets concurrent reads of ended runs share their queries, because most of what a query costs does not depend on its rows. */
import { partitionOfKey } from '../../../../core/protocol/key.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { operations } from '../operations/operations.ts';
import { RunHistory } from './run-history.ts';

/** Most runs that are read together. Further ones are read alone. */
const GROUP_RUNS_MAX = 100;

interface Group {
  /** Undefined once their queries have begun. */
  runs: Item<'runs'>[] | undefined;
  readonly history: Promise<RunHistory | undefined>;
}

/** The last group of each partition, by the caller, or by the gateway if that does not ask who calls. */
const lastGroups = new WeakMap<object, Map<number, Group>>();

/**
 * Returns a history that has the run's variables and jobs cached; undefined if the run must be read alone. Runs that arrive while one group
 * is read form the next group.
 */
export async function withPartsRead(run: Item<'runs'>, context: ServiceContext, requester: Requester): Promise<RunHistory | undefined> {
  const [owner, partition] = [requester.caller ?? context, partitionOfKey(BigInt(run.processInstanceKey))];
  const groups = lastGroups.get(owner) ?? new Map<number, Group>();
  lastGroups.set(owner, groups);
  const last = groups.get(partition);
  if (last?.runs !== undefined) {
    if (last.runs.length === GROUP_RUNS_MAX) return undefined;
    last.runs.push(run);
    return await last.history;
  }
  const runs = [run];
  const read = async (): Promise<RunHistory | undefined> => {
    group.runs = undefined;
    const history = new RunHistory(context, operations.getRun, requester);
    try {
      const isCounted = (await history.countUnread(runs)) === undefined;
      return isCounted && (await history.readAhead(runs, ['variables', 'jobs'])) ? history : undefined;
    } finally {
      if (groups.get(partition) === group) groups.delete(partition);
    }
  };
  const group: Group = { runs, history: Promise.resolve(last?.history).then(read, read) };
  groups.set(partition, group);
  return await group.history;
}
