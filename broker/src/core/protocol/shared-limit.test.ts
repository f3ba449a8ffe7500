/** How tenants divide a limit. */
import { expect, test } from 'vitest';
import { TenantUse } from './shared-limit.ts';

test('one tenant gets the shared part, and others their shares until the total is reached', () => {
  const use = new TenantUse();
  const fill = (tenantId: string): number => {
    const before = use.total;
    while (use.hasRoom({ sharedMax: 10, tenantShare: 2, totalMax: 13 }, tenantId, 1)) use.add(tenantId, 1);
    return use.total - before;
  };
  expect(['a', 'b', 'c', 'd'].map(fill)).toEqual([10, 2, 1, 0]);
  use.add('b', -2);
  expect(['a', 'b'].map(fill)).toEqual([0, 2]);
});
