/**
 * Processor of MESSAGE_CORRELATION CORRELATE: offers a message that is not buffered, and answers
 * which instance took it.
 */
import { verdict } from '../../protocol/claim.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { expireMessage, offerToStartEvents, offerToSubscriptions, sendOffer } from '../bpmn/messages/messages.ts';
import { refuseForFullQueue } from '../bpmn/suspension/full-queues.ts';
import { answerRepeat, answerStartedInstance, notCorrelatedText, refuseChangedRepeat } from '../processing/answers.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { hasStartLock, isDraining, processesStartedBy, refuseMessage, refuseOtherPlace, startsHere } from '../routing/claims.ts';
import { refuseCreate } from '../routing/membership.ts';
import { redirectMessage } from '../routing/routing.ts';

export const messageCorrelationCommands: Processors<'MESSAGE_CORRELATION'> = { CORRELATE: correlate };

function correlate(p: Processing, command: RecordOf<'MESSAGE_CORRELATION'>): Rejection | undefined {
  const changed = refuseChangedRepeat(p, command);
  if (changed !== undefined || answerRepeat(p, command)) return changed;
  const { name, correlationKey, variables, tenantId, claim } = command.value;
  const refused =
    redirectMessage(p, correlationKey) ??
    refuseMessage(p, command.value) ??
    // In a fleet, only some clusters have the subscriptions for a key. One with a running instance that the key has started always does.
    // Any other refuses, and the gateway asks a cluster that has them.
    (hasStartLock(p, command.value) ? undefined : refuseOtherPlace(p, correlationKey)) ??
    refuseForFullQueue(p, 'MESSAGE', tenantId, name, correlationKey);
  if (refused !== undefined) return refused;
  const messageKey = p.nextKey();
  const value = { ...command.value, messageKey };
  p.emit('MESSAGE', 'PUBLISHED', messageKey, { name, correlationKey, variables, tenantId, deadline: p.nowMs, claim });
  p.emit('MESSAGE_CORRELATION', 'CORRELATING', messageKey, value);
  const offered = offerToSubscriptions(p, messageKey);
  const [started] = offerToStartEvents(p, messageKey);
  if (started === undefined && offered.length === 0) return notCorrelated(p, command.value);
  if (started !== undefined) answerStartedInstance(p, value, started);
  else if (command.requestId > 0) p.awaited.set(messageKey, { requestId: command.requestId, fetchVariables: [] });
  expireMessage(p, messageKey);
  for (const subscription of offered) sendOffer(p, subscription);
  return undefined;
}

/** The answer must name an instance, so it cannot wait until another cluster has started one. */
function notCorrelated(p: Processing, value: RecordOf<'MESSAGE_CORRELATION'>['value']): Rejection {
  const notFound = rejection('NOT_FOUND', notCorrelatedText(value.name, value.correlationKey));
  const { length } = startsHere(p, value) ? [] : processesStartedBy(p, value);
  if (length > 0 && isDraining(p)) return refuseCreate(p) ?? notFound;
  // With several processes, another cluster has a running instance for this key of one of them, but may not have one of the others.
  return length > 1 ? verdict('undecided') : notFound;
}
