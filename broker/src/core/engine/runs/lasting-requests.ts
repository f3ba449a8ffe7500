/**
 * Gives an ENQUEUE with a lasting request id the answer of the first one. The answer is kept by the partition that decides about the
 * id, the sequence or else the request id, and follows that routing key when partitions are added or removed. The answer to a
 * forwarded command stays where it was given, and its referral lasts as long.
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

/** A refusal is not remembered: it has changed nothing, so a repeat tries anew. */
export function enqueueOnce(p: Processing, command: Creation, enqueue: Processor<'PROCESS_INSTANCE_CREATION'>): Rejection | undefined {
  const { lastingDigest: digest, inputDigest, tenantId, businessId, requestId } = command.value;
  const first = p.state.lastingRequests.find(digest);
  if (first !== undefined) return refuseOtherInput(first.inputDigest, inputDigest, `has got run ${first.runKey}`) ?? answerAgain(p, first);
  const routingKey = businessId || requestId;
  // With a referral, the command goes on to be refused as held elsewhere.
  if (command.value.claim === 'IF_KNOWN' && p.state.lastingRequests.find(requestId) === undefined)
    return redirectMessage(p, routingKey) ?? refuseEra(p, command.value) ?? verdict('notHeld');
  // Within a sequence, referrals know a request by its id.
  const value = { ...command.value, lastingDigest: '', inputDigest: '', requestId: businessId === '' ? '' : requestId };
  const refused =
    (command.key < 0 ? redirectMessage(p, routingKey) : undefined) ?? refuseWhenFull(p, tenantId) ?? enqueue(p, { ...command, value });
  if (refused === undefined)
    remember(p, routingKey, { digest, inputDigest, tenantId, ...answeredRun(p.lastAnswer as Creation, p.config.partition) });
  return refused;
}

/** `routingKey` is that of the request. */
export function remember(p: Processing, routingKey: string, given: Partial<FirstAnswer>): void {
  const answer = firstAnswer.complete({ ...given, atMs: p.nowMs, partitionHash: messageHash(routingKey), routedBy: hashed(routingKey) });
  p.emit('LASTING_REQUEST', 'REMEMBERED', p.nextKey(), { answer });
}

/** What the answer to an ENQUEUE tells its caller. `partition`: the number of the one that has given it. */
export function answeredRun({ intent, key, value }: Creation, partition: number): Pick<FirstAnswer, 'runKey' | 'isRepeated' | 'isStopped'> {
  // A run that was created here may share the reservation of another one.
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
