/** A feature whose data a release leaves in a fixture. Fixtures hold what the stories have begun, so that part never changes. */
import type { DurableContext, Job } from '@millrace/worker';
import type { Stage } from './stage.ts';

type Act = (stage: Stage) => Promise<void>;

export interface Story {
  /** The handler of its job type, in both builds. */
  readonly handle: (stage: Stage, job: Job, ctx: DurableContext) => object | Promise<object>;
  /** In the release, with a worker. */
  readonly begin?: Act;
  /** In the release, after its worker has stopped. */
  readonly leave?: Act;
  /** In the later build. */
  readonly resume?: Act;
  /** In the later build, three hours on. No run is open afterwards. */
  readonly finish?: Act;
}

export const MINUTE_MS = 60_000;
export const ENDS_AT_ONCE = { attempts: 1, onExhausted: 'fail' } as const;
export const BACKS_OFF = { attempts: 2, backoff: { from: '2h', to: '2h' } } as const;
