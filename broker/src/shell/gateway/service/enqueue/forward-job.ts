/**
 * Forwards a new job to the partition that has the earlier runs of its id or sequence. Ids are hashed to partitions. When partitions or
 * clusters change, the *reservation* of an id moves to its new partition, but the runs stay. That partition then refuses with
 * HELD_ELSEWHERE. The gateway asks it where the runs are (REFER) and sends the job there. If they have ended, it frees the reservation
 * (FREE) and starts over.
 */
import { type EnqueueJobRequest, type EnqueueJobResponse, IfExists } from '@millrace/proto/v1/jobs';
import { counterOfKey } from '../../../../core/protocol/key.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { ForwardedJob, RunCommand } from '../../../../gen/proto/millrace/fleet/v1/forward.ts';
import { sleep } from '../../../platform/timers.ts';
import { lacksJobDefinition } from '../commands/job-definitions.ts';
import { askEngine, freeHolder, runById } from '../commands/run-commands.ts';
import type { CommandRpc } from '../context/command-rpc.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { type Requester, submitCommand } from '../context/submit.ts';
import type { Operation } from '../operations/operations.ts';
import type { CommandCodec } from '../requests/command-codec.ts';
import type { Refusal } from '../requests/refusal.ts';
import { businessIdOf, commandIdOf } from './enqueue-command.ts';

/** Most rounds. A further one is needed only if the runs have ended just before the job reached them. */
const ROUNDS_MAX = 4;
/** The pause, times the number of rounds so far, in which a reservation that outlasts its run can reach its new partition. Milliseconds. */
const HANDOVER_PAUSE_MS = 200;

const TAKING_OVER: readonly (IfExists | undefined)[] = [IfExists.IF_EXISTS_REPLACE, IfExists.IF_EXISTS_AFTER];

type Result = EnqueueJobResponse | Refusal;
type Start<Request> = CommandRpc<Request, EnqueueJobResponse>;

export interface Forwarded<Request> {
  readonly processInstanceKey: bigint;
  readonly request: Request;
}

/** Makes the form of a command that goes to the partition of a run. It gets NOT_FOUND if no run of its sequence is left there. */
export function byKey<Request>(rpc: Start<Request>, operation: Operation<'key', 'key'>): Start<Forwarded<Request>> {
  const { request: inner, response } = rpc.codec as CommandCodec<Request, EnqueueJobResponse>;
  const write = ({ processInstanceKey, request }: Forwarded<Request>): Buffer =>
    Buffer.from(ForwardedJob.encode({ processInstanceKey, request: inner.write(request) }).finish());
  const read = (bytes: Uint8Array): Forwarded<Request> => {
    const { processInstanceKey, request } = ForwardedJob.decode(bytes);
    return { processInstanceKey, request: inner.read(request) };
  };
  return {
    name: `${rpc.name}ByKey`,
    operation,
    codec: { request: { write, read }, response },
    keyOf: ({ processInstanceKey }) => processInstanceKey,
    allowanceOf: ({ request }) => rpc.allowanceOf?.(request),
    prepare({ processInstanceKey, request }, context) {
      const command = rpc.prepare(request, context);
      return isProblem(command) ? command : { ...command, key: counterOfKey(processInstanceKey) };
    },
    respond: (record, partition, context, { request }, position) => rpc.respond(record, partition, context, request, position),
  };
}

/** Whether an ENQUEUE has met the reservation of runs that its partition does not have. */
export function isReservedElsewhere(result: unknown): result is Refusal & { readonly reason: { readonly name: 'HELD_ELSEWHERE' } } {
  return isProblem<Refusal>(result) && result.reason?.name === 'HELD_ELSEWHERE';
}

/** Submits a command that starts `job`, and forwards it if it must. It stays refused with HELD_ELSEWHERE only while nothing can take it. */
export async function submitJob<Request>(
  [rpc, forwarded]: readonly [Start<Request>, Start<Forwarded<Request>>],
  request: Request,
  job: EnqueueJobRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<Result> {
  for (let round = 0; ; round++) {
    const result = await submitCommand(rpc, request, context, requester);
    if (!isReservedElsewhere(result) || round === ROUNDS_MAX) return result;
    const { type, tenantId, sequence } = job;
    const named = { type, tenantId, id: businessIdOf(job), isSequence: sequence !== undefined, requestId: commandIdOf(job) };
    const referred = await submitCommand(runById, RunCommand.fromPartial({ ...named, intent: 'REFER' }), context, requester);
    const otherKey = isProblem(referred) ? 0n : (referred.holderKey ?? 0n);
    const there = isProblem(referred)
      ? referred
      : await submitCommand(forwarded, { processInstanceKey: otherKey, request }, context, requester);
    if (!isProblem(there)) return there;
    const isTooOld = there.code === status.UNIMPLEMENTED || (there === referred && there.code === status.FAILED_PRECONDITION);
    const isOver = there.code === status.NOT_FOUND && !lacksJobDefinition(there);
    if (!isOver && !isTooOld && !isReservedElsewhere(there)) return there;
    // A debounce and the rules KEEP and FAIL respect the time for which an id stays reserved after its run. The other rules take the id
    // over.
    const keepsId = job.debounceMs > 0n || (sequence === undefined && !TAKING_OVER.includes(job.ifExists));
    const cleared = isOver
      ? await askEngine('FREE', { ...named, otherKey, keepsId }, context, requester)
      : await clearHolder(result, job, context, requester);
    if (isProblem<Refusal>(cleared)) return cleared;
    if (keepsId && round > 0) await sleep(context.timers, round * HANDOVER_PAUSE_MS);
  }
}

/** Makes way for a job that cannot be forwarded. Returns the refusal if it has to wait for the end of a run. */
async function clearHolder(
  refusal: Refusal,
  { type, id, tenantId, ifExists, sequence }: EnqueueJobRequest,
  context: ServiceContext,
  requester: Requester,
): Promise<Refusal | undefined> {
  if (sequence !== undefined) return refusal;
  const replaces = ifExists === IfExists.IF_EXISTS_REPLACE;
  const answer = await askEngine(replaces ? 'CANCEL' : 'GET', { type, id, tenantId }, context, requester);
  if (isProblem(answer)) return answer;
  return replaces || answer.run === undefined ? await freeHolder({ type, id, tenantId }, answer, context, requester) : refusal;
}
