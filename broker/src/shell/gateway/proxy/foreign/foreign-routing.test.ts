/** Copies of messages for a foreign cluster that is in trouble, on simulated time. */
import { PublishMessageRequest } from '@millrace/proto/gateway';
import { expect, test } from 'vitest';
import { status } from '../../../../core/protocol/status.ts';
import { createSeededRandom } from '../../../platform/random.ts';
import { createSimClock } from '../../../platform/simulated/sim-clock.ts';
import { createSimScheduler } from '../../../platform/simulated/sim-scheduler.ts';
import { createSimTimers } from '../../../platform/simulated/sim-timers.ts';
import { publishMessage } from '../../service/commands/publish-message.ts';
import { GatewayMetrics } from '../../service/context/gateway-metrics.ts';
import type { Submit } from '../../service/context/submit.ts';
import type { Refusal } from '../../service/requests/refusal.ts';
import type { Clusters } from '../clusters.ts';
import { withForeignClusters } from './foreign-routing.ts';

const LOST_ANSWER: Refusal = { code: status.UNAVAILABLE, problem: 'the connection was reset' };
const BUSY: Refusal = { code: status.RESOURCE_EXHAUSTED, problem: 'back pressure', isUnwritten: true };
const DUPLICATE: Refusal = { code: status.ALREADY_EXISTS, problem: 'the id is known' };

interface Story {
  readonly messageId?: string;
  /** The answers of our clusters, and the first ones of the foreign cluster. */
  readonly ours?: Refusal;
  readonly theirs?: Refusal[];
  readonly silentMs?: number;
  /** So long, partition 1 of our cluster is missing from its reports. */
  readonly unreportedMs?: number;
  /** The foreign cluster is removed while our cluster does this. */
  readonly removedDuring?: 'report' | 'publish';
}

async function publish({ messageId = '', ours, theirs = [], silentMs = 0, unreportedMs = 0, removedDuring }: Story) {
  const scheduler = createSimScheduler(createSeededRandom(1));
  const seen = { code: -1, published: 0, copies: 0 };
  let isRemoved = false;
  const own = {
    id: 1,
    health: 'up',
    entry: { state: 'active' },
    channel: {
      async call() {
        isRemoved ||= removedDuring === 'report';
        return { report: { silentPartitions: scheduler.elapsedMs() < unreportedMs ? [1] : [] }, startEvents: [] };
      },
    },
  };
  const foreign = {
    id: 0,
    entry: { state: 'draining', isForeign: true },
    get health() {
      if (isRemoved) return 'down';
      return scheduler.elapsedMs() < silentMs ? 'silent' : 'up';
    },
    forward: (_rpc: unknown, _request: unknown, _options: unknown, answered: (result: object) => void) =>
      answered(isRemoved ? { ...LOST_ANSWER, isUnwritten: true } : (theirs[seen.copies++] ?? {})),
  };
  const inner: Submit = (_rpc, _request, caller) => {
    seen.published++;
    isRemoved ||= removedDuring === 'publish';
    caller.answer(ours ?? ({} as never), undefined, undefined);
  };
  const clusters = {
    get all() {
      return isRemoved ? [own] : [foreign, own];
    },
    list: { homeId: 1, keyClusterId: 1 },
  } as unknown as Clusters;
  const parts = { clusters, timers: createSimTimers(scheduler), clock: createSimClock(scheduler), metrics: new GatewayMetrics() };
  const request = { ...PublishMessageRequest.decode(Buffer.alloc(0)), name: 'paid', messageId, timeToLive: 3_600_000n };
  withForeignClusters(inner, parts)(publishMessage, request, {
    answer: (result) => void (seen.code = (result as Refusal).code ?? status.OK),
  });
  await scheduler.runFor(20_000);
  return seen;
}

test.each<[string, Story, [code: number, published: number, copies: number]]>([
  ['a short silence is waited for', { silentMs: 3_000 }, [status.OK, 1, 1]],
  ['after a long silence nothing is published', { silentMs: 8_000 }, [status.UNAVAILABLE, 0, 0]],
  ['a late report of the start events is waited for', { unreportedMs: 3_000 }, [status.OK, 1, 1]],
  ['without such a report nothing is published', { unreportedMs: 8_000 }, [status.UNAVAILABLE, 0, 0]],
  ['a cluster that is removed before the message is published needs no copy', { removedDuring: 'report' }, [status.OK, 1, 0]],
  ['nor does one that is removed before the copy', { removedDuring: 'publish' }, [status.OK, 1, 0]],
  ['back pressure is waited for', { theirs: [BUSY, BUSY] }, [status.OK, 1, 3]],
  ['a copy without an id is not repeated after a lost answer', { theirs: [LOST_ANSWER] }, [status.UNAVAILABLE, 1, 1]],
  ['a copy with an id is', { messageId: 'm', theirs: [LOST_ANSWER, DUPLICATE] }, [status.OK, 1, 2]],
  ['a repeated message is copied again', { messageId: 'm', ours: DUPLICATE }, [status.ALREADY_EXISTS, 1, 1]],
  ['a refused message is not copied', { ours: { code: status.PERMISSION_DENIED, problem: 'no' } }, [status.PERMISSION_DENIED, 1, 0]],
])('%s', async (_name, story, [code, published, copies]) => {
  expect(await publish(story)).toEqual({ code, published, copies });
});
