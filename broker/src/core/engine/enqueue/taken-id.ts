/** What ENQUEUE does about the runs that have its id or its sequence. */
import { namesOfRun } from '../../protocol/job-definition.ts';
import { counterOfKey, partitionOfKey, wireKey } from '../../protocol/key.ts';
import { type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { decides } from '../lifecycle/routing.ts';
import { endRun } from '../lifecycle/run-end.ts';
import { replaceLocal } from '../lifecycle/variables.ts';
import { assignBuckets } from '../limits/job-keys.ts';
import type { Processing } from '../processing.ts';
import { isInSequence } from '../state/creations.ts';
import { isDelayed } from '../state/jobs.ts';
import { holderOf } from './held-ids.ts';
import { lineOfId } from './lines.ts';
import { isUndoing, type OpenRun, openRun, openRunsWith, waitsForTurn } from './open-run.ts';
import { delayOf, runOptionsOf } from './start-job.ts';

type Creation = Value<'PROCESS_INSTANCE_CREATION'>;

/** `answered`: no run starts. `blocked`: the new run waits for its turn. */
export type Admission = 'answered' | 'free' | 'blocked' | Rejection;

export function admit(p: Processing, value: Creation): Admission {
  const { debounceMs, ifExists } = value.enqueued;
  if (debounceMs > 0) return debounce(p, value);
  const holder = holderOf(p, value);
  if (holder?.requestId === value.requestId) {
    p.answer(
      p.compose('PROCESS_INSTANCE_CREATION', 'CREATED', -1, {
        ...joined(value, holder.runKey),
        processInstanceKey: counterOfKey(holder.runKey),
      }),
    );
    return 'answered';
  }
  const { creations } = p.state;
  const running = isInSequence(value) ? creations.firstOfSequence(value) : creations.runningWith(value).at(-1);
  const runKey = holder?.runKey ?? (running === undefined ? undefined : wireKey(p.config.partition, running));
  if (runKey === undefined) return 'free';
  // Its id is free, but its undo must not take back the work of the next run.
  if (holder === undefined && !isInSequence(value) && isUndoing(p, openRun(p, running ?? -1))) return succeed(p, value);
  if (ifExists === 'KEEP') {
    const isStopped = running === undefined ? hasStayed(p, runKey) : p.state.incidents.isAnyIn(running);
    p.answer(p.compose('PROCESS_INSTANCE_CREATION', 'JOINED', -1, { ...joined(value, runKey), isStopped }));
    return 'answered';
  }
  if (ifExists === 'FAIL' || (ifExists === 'RESTART' && running !== undefined))
    return rejection('ALREADY_EXISTS', `Expected the id '${value.businessId}' to be free, but run ${runKey} has it`);
  const isKnown = running !== undefined || (!isInSequence(value) && hasStayed(p, runKey));
  if (!isKnown || value.claim === 'IF_HELD' || !decides(p, value.businessId)) return heldElsewhere(value);
  return isInSequence(value) ? 'blocked' : succeed(p, value);
}

/** Whether a run began on this partition, and cannot have left it. */
export function hasStayed(p: Processing, runKey: bigint): boolean {
  return partitionOfKey(runKey) === p.config.partition && counterOfKey(runKey) > p.state.moves.lastMovedKey;
}

function heldElsewhere({ businessId }: Creation): Rejection {
  const { id, sequence } = namesOfRun(businessId);
  return rejection(
    'ALREADY_EXISTS',
    `Expected the earlier runs of '${id || sequence}' on its partition, but the partitions or clusters have changed since they began: repeat the call when they have ended`,
    { name: 'HELD_ELSEWHERE' },
  );
}

function succeed(p: Processing, value: Creation): Admission {
  if (value.enqueued.ifExists === 'REPLACE') for (const { instance } of openRunsWith(p, value)) endRun(p, instance.key);
  const last = lineOfId(p, value).at(-1);
  if (last === undefined) return 'free';
  return waitsForTurn(last) ? replaceInput(p, last, value) : 'blocked';
}

/** Gives a run with the id that is still delayed the new input, options and time. */
function debounce(p: Processing, value: Creation): Admission {
  const run = openRun(p, p.state.creations.runningWith(value).at(-1) ?? -1);
  if (run?.job === undefined || !isDelayed(run.job) || run.job.value.recurringTime <= p.nowMs) return 'free';
  const job = run.job.value;
  const { attempts: retries, priority, backoffFromMs, backoffToMs } = value.enqueued;
  const isOld = job.enqueuedAt < 0;
  const recurringTime = p.nowMs + delayOf(p, value.enqueued, isOld ? p.nowMs : job.enqueuedAt);
  const options = isOld ? job.run : runOptionsOf(value.enqueued, value.businessId);
  p.emit('JOB', 'DELAYED', run.jobKey, { ...job, retries, priority, backoffFromMs, backoffToMs, recurringTime, run: options });
  return replaceInput(p, run, value);
}

function replaceInput(p: Processing, { instance, jobKey }: OpenRun, value: Creation): Admission {
  replaceLocal(p, instance, instance.key, value.variables);
  // The key of a limit may depend on the input.
  const job = p.state.jobs.get(jobKey)?.value;
  const limit = job && p.state.jobLimits.ofJob(job.type, job.run.queue);
  if (limit !== undefined) assignBuckets(p, limit, [jobKey]);
  p.answer(p.emit('PROCESS_INSTANCE_CREATION', 'JOINED', p.nextKey(), joined(value, wireKey(p.config.partition, instance.key))));
  return 'answered';
}

function joined(value: Creation, runKey: bigint): Creation {
  return { ...value, variables: '{}', enqueued: { ...value.enqueued, runKey } };
}
