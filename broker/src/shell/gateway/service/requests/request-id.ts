/** Request ids make commands safe to repeat. */

import { REQUEST_ID_LENGTH_MAX } from '../../../../core/protocol/gen/bounds.ts';
import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { status } from '../../../../core/protocol/status.ts';
import { callDigestOf } from './input-digest.ts';
import { type Refusal, refuse } from './refusal.ts';

/** Returns a refusal when the id is too long. */
export function requestIdRefusal(requestId: string): Refusal | undefined {
  if (requestId.length <= REQUEST_ID_LENGTH_MAX) return undefined;
  return refuse(status.INVALID_ARGUMENT, `the request id is too long: ${requestId.length} characters (limit ${REQUEST_ID_LENGTH_MAX})`);
}

/** Adds the id to the value of a command, with a digest of its variables and of `target`, which names what it is for. */
export function withRequestId(command: AnyCommand, requestId: string, target: string, variables: string): AnyCommand {
  return { ...command, value: { ...command.value, requestId, inputDigest: callDigestOf(requestId, target, variables) } } as AnyCommand;
}

/**
 * Whether a record answers a repeated command. Such a record has no source position, because the
 * first command has caused it.
 */
export function isRepeat(record: AnyRecord): boolean {
  return record.sourcePosition < 0;
}
