/**
 * Deduplicates the enqueueing of jobs by a lasting request id: one that is remembered for at least a day, not for the usual minutes. A
 * repeated ENQUEUE gets the answer of the first one.
 *
 * The answer is stored on the partition that the command's routing key is hashed to: the job's id or sequence name, or else the request id.
 * It follows that key when partitions are added or removed. If the command was forwarded to the partition of earlier runs, the answer stays
 * there, and the forwarding partition keeps a pointer to it (a referral) for as long.
 */

import { verdict } from '../../protocol/claim.ts';
import { wireKey } from '../../protocol/key.ts';
import { messageHash } from '../../protocol/partition-of-message.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { hashed } from '../../protocol/routing-key-owner.ts';
import type { SharedLimit } from '../../protocol/shared-limit.ts';
import { jobOptions } from '../../protocol/values/job-options.ts';
import { type FirstAnswer, firstAnswer } from '../../protocol/values/lasting-request.ts';
import { refuseOtherInput } from '../processing/answers.ts';
import type { Processing, Processor, Processors } from '../processing/processing.ts';
import { refuseEra } from '../routing/claims.ts';
import { redirectMessage } from '../routing/routing.ts';

type Creation = RecordOf<'PROCESS_INSTANCE_CREATION'>;

/** The lasting request ids that one partition remembers. */
export const LASTING_REQUESTS: SharedLimit = { sharedMax: 10_000_000, tenantShare: 10_000, totalMax: 12_500_000 };

export const lastingRequestCommands: Processors<'LASTING_REQUEST'> = {
  FORGET(p, { value }) {
    p.emit('LASTING_REQUEST', 'FORGOTTEN', -1, value);
    return undefined;
  },
};

/** Runs `enqueue` unless the request has an answer already. A refusal has changed nothing and is not remembered, so a repeat tries anew. */
export function enqueueOnce(p: Processing, command: Creation, enqueue: Processor<'PROCESS_INSTANCE_CREATION'>): Rejection | undefined {
  const { lastingDigest: digest, inputDigest, tenantId, businessId, requestId } = command.value;
  const first = p.state.lastingRequests.find(digest);
  if (first !== undefined) return refuseOtherInput(first.inputDigest, inputDigest, `has got run ${first.runKey}`) ?? answerAgain(p, first);
  const routingKey = businessId || requestId;
  // IF_KNOWN asks only whether this partition knows the request. With a referral it does, and `enqueue` refuses it as held elsewhere.
  if (command.value.claim === 'IF_KNOWN' && p.state.lastingRequests.find(requestId) === undefined)
    return redirectMessage(p, routingKey) ?? refuseEra(p, command.value) ?? verdict('notHeld');
  // A job with an id or a sequence keeps its request id, because referrals are found by it.
  const value = { ...command.value, lastingDigest: '', inputDigest: '', requestId: businessId === '' ? '' : requestId };
  const refused =
    (command.key < 0 ? redirectMessage(p, routingKey) : undefined) ?? refuseWhenFull(p, tenantId) ?? enqueue(p, { ...command, value });
  if (refused === undefined)
    remember(p, routingKey, { digest, inputDigest, tenantId, ...answeredRun(p.lastAnswer as Creation, p.config.partition) });
  return refused;
}

/** Stores an answer with hashes of the request's `routingKey`, by which it follows changes of the routing. */
export function remember(p: Processing, routingKey: string, given: Partial<FirstAnswer>): void {
  const answer = firstAnswer.complete({ ...given, atMs: p.nowMs, partitionHash: messageHash(routingKey), routedBy: hashed(routingKey) });
  p.emit('LASTING_REQUEST', 'REMEMBERED', p.nextKey(), { answer });
}

/** The parts of an ENQUEUE's answer that a repeat must get again. `partition`: the number of the partition that has answered. */
export function answeredRun({ intent, key, value }: Creation, partition: number): Pick<FirstAnswer, 'runKey' | 'isRepeated' | 'isStopped'> {
  // For a run that was just created, `runKey` may name another run whose id reservation it shares, and then does not count.
  const isNamed = value.enqueued.runKey >= 0n && (intent === 'JOINED' || key < 0);
  return {
    runKey: isNamed ? value.enqueued.runKey : wireKey(partition, value.processInstanceKey),
    isRepeated: intent === 'JOINED' && value.processInstanceKey < 0,
    isStopped: value.isStopped,
  };
}

function answerAgain(p: Processing, { runKey, isRepeated, isStopped }: FirstAnswer): undefined {
  const value = { enqueued: jobOptions.complete({ runKey }), isStopped };
  p.answer(p.compose('PROCESS_INSTANCE_CREATION', isRepeated ? 'JOINED' : 'CREATED', -1, value));
}

function refuseWhenFull(p: Processing, tenantId: string): Rejection | undefined {
  if (p.state.lastingRequests.use.hasRoom(LASTING_REQUESTS, tenantId, 1)) return undefined;
  return rejection(
    'INVALID_STATE',
    `Expected at most ${LASTING_REQUESTS.sharedMax} lasting request ids in partition ${p.config.partitionId}, but there would be more: leave out the request id, or add partitions`,
  );
}
