/**
 * Answers that are sent later than the step of their command, or twice: to callers that correlate a
 * message, and to repeated requests.
 */
import { wireKey } from '../../protocol/key.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { RequestRecord } from '../state/requests.ts';
import type { Processing } from './processing.ts';

/** Refuses a command whose request id has come before with another input. */
export function refuseChangedRepeat(p: Processing, command: RequestRecord): Rejection | undefined {
  const { inputDigest } = command.value;
  return inputDigest === '' ? undefined : refuseOtherInput(p.state.requests.find(command)?.value.inputDigest, inputDigest);
}

/**
 * Refuses a repeated request whose input has another digest than the first one's. The part before the colon says which values a payload
 * codec has encrypted or offloaded. If that differs, the inputs may still be equal, so they are not compared. `effect` says what the first
 * call has done.
 */
export function refuseOtherInput(first: string | undefined, later: string, effect = 'was first used'): Rejection | undefined {
  if (!first || first === later || first.split(':')[0] !== later.split(':')[0]) return undefined;
  return rejection(
    'INVALID_ARGUMENT',
    `Expected the input with which this request id ${effect}, but it differs: use a new request id for another call`,
  );
}

/**
 * Answers a command whose request id has come before, and returns true. Nothing is written. The
 * answer has no source position, which tells it from a first answer. While the first request has no
 * answer yet, only the newest caller gets one.
 */
export function answerRepeat(p: Processing, command: RequestRecord): boolean {
  const earlier = p.state.requests.find(command);
  if (earlier === undefined) return false;
  if (earlier.intent === 'CORRELATING') {
    if (command.requestId > 0) p.awaited.set(earlier.key, { requestId: command.requestId, fetchVariables: [] });
    return true;
  }
  const { intent, key, value } = earlier;
  p.answer({ ...command, recordType: 'EVENT', intent, key, value } as RecordOf<'MESSAGE'>);
  return true;
}

/**
 * Tells the caller that correlated a message which element instance took it. The answer is stored
 * if the request has an id, because the request may be repeated.
 */
export function answerCorrelation(p: Processing, taken: Value<'MESSAGE_SUBSCRIPTION'>): void {
  const awaited = takeAwaited(p, taken.messageKey);
  if (awaited === undefined) return;
  const value = correlationOf(taken, awaited.request);
  p.answerTo(awaited.requestId, p.emit('MESSAGE_CORRELATION', 'CORRELATED', taken.messageKey, value));
}

/** Tells the caller that correlated a message that its only receiver has ended. */
export function refuseCorrelation(p: Processing, refused: Value<'MESSAGE_SUBSCRIPTION'>): void {
  const awaited = takeAwaited(p, refused.messageKey);
  if (awaited === undefined) return;
  const value = correlationOf(refused, awaited.request);
  const event = p.emit('MESSAGE_CORRELATION', 'NOT_CORRELATED', refused.messageKey, value);
  const rejectionReason = notCorrelatedText(refused.messageName, refused.correlationKey);
  p.answerTo(awaited.requestId, { ...event, recordType: 'COMMAND_REJECTION', rejectionType: 'NOT_FOUND', rejectionReason });
}

/**
 * Finds the caller that waits for a message, and the id of its request. Undefined when there is
 * neither.
 */
function takeAwaited(p: Processing, messageKey: number): { readonly requestId: number; readonly request: ClientRequest } | undefined {
  const requestId = p.awaited.get(messageKey)?.requestId ?? 0;
  const { requestId: id = '', inputDigest = '' } = p.state.requests.correlating(messageKey) ?? {};
  p.awaited.delete(messageKey);
  return requestId === 0 && id === '' ? undefined : { requestId, request: { requestId: id, inputDigest } };
}

type ClientRequest = Pick<Value<'MESSAGE_CORRELATION'>, 'requestId' | 'inputDigest'>;

/** The text of the rejection when nothing waits for a message. */
export function notCorrelatedText(name: string, correlationKey: string): string {
  return `Expected to find subscription for message with name '${name}' and correlation key '${correlationKey}', but none was found.`;
}

/** Tells the caller that correlated a message which process instance it has started. */
export function answerStartedInstance(p: Processing, value: Value<'MESSAGE_CORRELATION'>, processInstanceKey: number): void {
  const started = { ...value, processInstanceKey: wireKey(p.config.partition, processInstanceKey) };
  p.answer(p.emit('MESSAGE_CORRELATION', 'CORRELATED', value.messageKey, started));
}

function correlationOf(value: Value<'MESSAGE_SUBSCRIPTION'>, request: ClientRequest): Partial<Value<'MESSAGE_CORRELATION'>> {
  const { messageName: name, correlationKey, variables, tenantId, messageKey, processInstanceKey } = value;
  return { name, correlationKey, variables, tenantId, messageKey, processInstanceKey, ...request };
}
