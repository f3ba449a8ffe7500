/**
 * A rate limit over tasks. It limits the demand, so that jobs above the limit stay in the broker.
 */

import { createTokenBucket, type Rate, readRate } from '../flow-control/token-bucket.ts';
import { builtIn, type Interceptor } from './interceptor.ts';

/**
 * Allows so many jobs in a period, counted for each job type alone. Throws for a rate per tenant, which only the option
 * `rate` of a task can keep.
 *
 * @example
 * worker({ use: [rateLimit('50/s')] });
 */
export function rateLimit(rate: string | Rate): Interceptor {
  const parsed = readRate(rate);
  if (parsed.perTenant)
    throw new RangeError('Expected a rate for all tenants together, but got one per tenant. Use the option `rate` of a task for it');
  const pass: Interceptor = (_job, ctx, next) => next(ctx);
  return builtIn(
    'rate-limit',
    Object.assign(pass, {
      demandLimit: ({ timing }: { readonly timing: Parameters<typeof createTokenBucket>[1] }) => createTokenBucket(parsed, timing),
    }),
  );
}
