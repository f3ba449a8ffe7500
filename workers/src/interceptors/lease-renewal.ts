/**
 * Renews the lease while the inner interceptors and the handler work. It is for tasks with
 * `renew: false` that need renewals for a part of the work only.
 */
import { checkNames, type NamesOf } from '@millrace/client/internal';
import { peekSignal } from '../execution/handler-context.ts';
import { messageOf } from '../job/errors.ts';
import { type Duration, durationMs } from '../time/duration.ts';
import { type Cancel, realTiming, type Timing } from '../time/timing.ts';
import { builtIn, type Interceptor } from './interceptor.ts';

/** How to renew. */
export interface LeaseRenewalOptions {
  /** The lease to ask for each time. */
  readonly lease: Duration;
  /** No renewal when the job has been worked on so long; default the `maxLifetime` of the task, or no limit. */
  readonly maxLifetime?: Duration;
  readonly timing?: Timing;
}

const optionNames: NamesOf<LeaseRenewalOptions> = { lease: true, maxLifetime: true, timing: true };

/**
 * Renews the lease after each third of its length.
 *
 * @example
 * const renewal = leaseRenewal({ lease: '30s', maxLifetime: '10m' });
 * worker().task('render', { renew: false, use: [renewal] }, render);
 */
export function leaseRenewal(options: LeaseRenewalOptions): Interceptor {
  checkNames('options of leaseRenewal', options, optionNames);
  const leaseMs = durationMs(options.lease);
  const lifetimeMs = options.maxLifetime === undefined ? undefined : durationMs(options.maxLifetime);
  const timing = options.timing ?? realTiming;
  return builtIn('lease-renewal', async (_job, ctx, next, scope) => {
    const endMs = timing.now() + (lifetimeMs ?? scope?.lifetimeMsMax ?? Number.POSITIVE_INFINITY);
    let cancel: Cancel = () => {};
    const plan = () => {
      cancel = timing.after((leaseMs / 3) * (0.9 + timing.random() * 0.2), renew);
    };
    const renew = () => {
      if (peekSignal(ctx).aborted || timing.now() >= endMs) return;
      ctx.lease
        .extend(leaseMs)
        .catch((error: unknown) => ctx.log.warn('lease not renewed', { code: 'worker-renewal-failed', error: messageOf(error) }));
      plan();
    };
    plan();
    try {
      return await next(ctx);
    } finally {
      cancel();
    }
  });
}
