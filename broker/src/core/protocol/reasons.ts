/**
 * Why a command or a call was refused, where its status code does not say enough. Code branches on these, and people read the
 * text beside them. They are stored and sent, so names and members never change. docs/errors.md explains each.
 */

/** Members are numbers. Optional ones are unknown if an older build has refused. */
export type Reason =
  | { readonly name: 'RATE_LIMITED'; readonly retryAfterMs: number }
  | { readonly name: 'MESSAGE_TOO_LARGE' }
  | { readonly name: 'DEFINITION_NOT_FOUND' }
  | { readonly name: 'NO_RETRIES_LEFT' }
  | { readonly name: 'UNSUPPORTED_COMMAND' }
  | { readonly name: 'UNKNOWN_PARTITION' }
  | { readonly name: 'WRONG_PARTITION'; readonly partitionId: number }
  | { readonly name: 'MAY_HAVE_MOVED' }
  | { readonly name: 'NO_NEW_INSTANCES' }
  | { readonly name: 'NOT_HOME'; readonly homeId?: number }
  | { readonly name: 'FLEET_CHANGED' }
  | { readonly name: 'NO_LEADERS' }
  | { readonly name: 'NOT_WRITTEN' }
  | { readonly name: 'ALLOWANCE_USED_UP' }
  | { readonly name: 'HELD_ELSEWHERE' }
  | { readonly name: 'PAUSED' | 'OTHER_SETTINGS' }
  | { readonly name: 'OLD_EPOCH' | 'NEW_EPOCH'; readonly epoch?: number }
  | { readonly name: 'NOT_HELD' | 'START_LOCKED' | 'NEEDS_OWNER' | 'START_UNDECIDED' };

export const DEFINITION_NOT_FOUND: Reason = { name: 'DEFINITION_NOT_FOUND' };
