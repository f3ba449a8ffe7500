/**
 * Reads runs (enqueued jobs) from the history so that one which is moving between partitions counts once. Each partition has its own
 * history, so during a move both may show the run as open, or neither may. After a read, the partitions are therefore asked which instances
 * have just left them, and the read is repeated without those former keys.
 */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { keyLookup } from '../../../../core/protocol/values/instance-move.ts';
import { LeavingAnswer, LeavingQuery } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import type { Filter } from '../../../downstream/read-model/queries.ts';
import { firstKeyOf, KEEPS_NONE } from '../commands/failed-runs.ts';
import { type CommandRpc, expectRecord } from '../context/command-rpc.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { type Requester, submitCommand } from '../context/submit.ts';
import { operations } from '../operations/operations.ts';
import { commandCodec } from '../requests/command-codec.ts';
import type { Refusal } from '../requests/refusal.ts';
import type { RunHistory } from './run-history.ts';

/** Most reads. Each repeat is caused by further runs that have moved, and while a partition or cluster is drained that may never stop. */
const READS_MAX = 5;
/** With more instances moving, no read would be free of them, so the result is returned as it is. */
const LEAVING_MAX = 1_000;
/** The time allowed for a query to reach its partition, ms. A slower query may have missed a move. */
const WAY_MS = 1_000;

export const leavingAt: CommandRpc<LeavingQuery, LeavingAnswer> = {
  name: 'LeavingAt',
  operation: operations.leavingAt,
  codec: commandCodec(LeavingQuery, LeavingAnswer),
  keyOf: ({ key }) => key,
  prepare: ({ withinMs }) => ({
    valueType: 'KEY_LOOKUP',
    intent: 'LIST',
    key: -1,
    value: keyLookup.codec.complete({ withinMs: Number(withinMs) }),
  }),
  respond(record) {
    const answer = expectRecord(record, 'KEY_LOOKUP');
    return isProblem(answer) ? answer : { keys: [...answer.value.keys] };
  },
};

/** Repeats `read` without the former keys of the runs that have moved, until no other matching run has moved meanwhile. */
export async function readEachOnce<Result extends object>(
  filter: Filter<'runs'>,
  history: RunHistory,
  read: (filter: Filter<'runs'>) => Promise<Result | Refusal>,
  context: ServiceContext,
  requester: Requester,
): Promise<Result | Refusal> {
  const { clock, repairs } = context;
  const formerKeys = new Set<string>();
  for (let reads = 1; ; reads++) {
    const startMs = clock.monotonicMs();
    const result = await read(formerKeys.size === 0 ? filter : { ...filter, processInstanceKey: { $notIn: [...formerKeys] } });
    if (isProblem<Refusal>(result) || reads === READS_MAX || repairs.partitionNumbers().length === 1) return result;
    const askedMs = clock.monotonicMs();
    const leaving = await leavingWithin(askedMs - startMs + WAY_MS, context, requester);
    if (isProblem<Refusal>(leaving)) return leaving;
    if (leaving.length > LEAVING_MAX) return result;
    const isComplete = clock.monotonicMs() - askedMs <= WAY_MS;
    const unknown = leaving.filter((key) => !formerKeys.has(key));
    const arrived = unknown.length === 0 ? [] : await history.arrivals(filter, { movedFromKey: { $in: unknown } }, unknown.length);
    if (isProblem<Refusal>(arrived)) return arrived;
    if (isComplete && arrived.length === 0) return result;
    for (const key of arrived.flatMap(({ movedFromKey }) => movedFromKey ?? [])) formerKeys.add(key);
  }
}

async function leavingWithin(ms: number, context: ServiceContext, requester: Requester): Promise<readonly string[] | Refusal> {
  const withinMs = BigInt(Math.ceil(ms));
  const answers = await Promise.all(
    context.repairs.partitionNumbers().map((number) => submitCommand(leavingAt, { key: firstKeyOf(number), withinMs }, context, requester)),
  );
  const refused = answers.find((answer): answer is Refusal => isProblem<Refusal>(answer) && !KEEPS_NONE.has(answer.code));
  return refused ?? answers.flatMap((answer) => (isProblem<Refusal>(answer) ? [] : answer.keys.map(String)));
}
