/**
 * Appliers, which change the state as events say, for suspensions: pauses of a process instance, a process or a job type. What reaches a
 * suspended instance is deferred in that instance's queue until it is resumed. When the queue is full, senders get back pressure.
 */
import type { Value } from '../../../protocol/value-types.ts';
import type { State } from '../state.ts';
import { suspensionId } from '../suspensions.ts';
import { type Appliers, noStateChange } from './applier.ts';

/** Appliers of INSTANCE_SUSPENSION: the pause of one process instance, with all that it has called. */
export const instanceSuspensionEvents: Appliers<'INSTANCE_SUSPENSION'> = {
  SUSPENDED: (state, { key, value }) => state.suspensions.table.put(suspensionId(value), { key, value }),
  RESUMED: (state, { value }) => state.suspensions.table.delete(suspensionId(value)),
};

/**
 * Appliers of SUSPENSION: the pause of a whole process or job type. Partition 1 distributes it. Each other partition also notes that it has
 * processed that command, so that a repeat does nothing.
 */
export const suspensionEvents: Appliers<'SUSPENSION'> = {
  SUSPENDED(state, { key, value }) {
    state.suspensions.table.put(suspensionId(value), { key, value });
    if (!state.ownsDefinitions) state.distributions.receive(key);
  },
  RESUMED(state, { key, value }) {
    state.suspensions.table.delete(suspensionId(value));
    if (!state.ownsDefinitions) state.distributions.receive(key);
  },
};

/**
 * Appliers of HELD_COMMAND, the stored name of a deferred command. DISCARDED and RETURNED only inform readers of the log: the element that
 * a deferred signal or message was for has ended, so the signal is dropped, or the message published again.
 */
export const deferredCommandEvents: Appliers<'HELD_COMMAND'> = {
  HELD(state, { key, value }) {
    if (!state.suspensions.deferred.has(key)) setAside(state, value);
    state.suspensions.deferred.put(key, { value });
  },
  RELEASED(state, { key, value }) {
    state.suspensions.deferred.delete(key);
    putBack(state, value);
  },
  DISCARDED: noStateChange,
  RETURNED: noStateChange,
};

/**
 * Appliers of FULL_QUEUE: back pressure. A suspended instance has too many deferred events, so this partition refuses the message or signal
 * that the instance waits for, from NOTED until CLEARED.
 */
export const fullQueueEvents: Appliers<'FULL_QUEUE'> = {
  NOTED: (state, { key, value, timestampMs }) => state.fullQueues.table.put(key, { value, notedAtMs: timestampMs }),
  CLEARED: (state, { key }) => state.fullQueues.table.delete(key),
};

/** The state of a job while something of this kind is deferred for it. */
const JOB_STATES = { JOB: 'SUSPENDED', OUTCOME: 'REPORTED' } as const;

/** Takes a job from its queue or its lease, and a timer from the due dates. */
function setAside(state: State, { kind, targetKey }: Value<'HELD_COMMAND'>): void {
  if (kind === 'JOB' || kind === 'OUTCOME') {
    const job = state.jobs.get(targetKey);
    if (job !== undefined) state.jobs.put(targetKey, JOB_STATES[kind], job.value);
  } else if (kind === 'TIMER') {
    const timer = state.timers.get(targetKey);
    if (timer !== undefined) state.timers.table.put(targetKey, { value: timer.value, isHeld: true });
  }
}

function putBack(state: State, { kind, targetKey }: Value<'HELD_COMMAND'>): void {
  if (kind === 'JOB' || kind === 'OUTCOME') {
    const job = state.jobs.get(targetKey);
    if (job?.state === JOB_STATES[kind]) state.jobs.put(targetKey, 'ACTIVATABLE', job.value);
  } else if (kind === 'TIMER') {
    const timer = state.timers.get(targetKey);
    if (timer !== undefined) state.timers.table.put(targetKey, { value: timer.value });
  }
}
