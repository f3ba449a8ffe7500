/** Who may suspend what. */
import { expect, test } from 'vitest';
import type { AnyCommand } from '../../../../core/protocol/record.ts';
import { status } from '../../../../core/protocol/status.ts';
import { suspension } from '../../../../core/protocol/values/suspension.ts';
import type { ReadModel } from '../../../downstream/read-model/queries.ts';
import type { Partition } from '../../../partition/replica/partition.ts';
import { limitedToTenants, refusalOfTarget } from '../authorization/command-limits.ts';

function suspend(kind: 'PROCESS' | 'JOB_TYPE', name: string, tenantId = '<default>'): AnyCommand {
  return { valueType: 'SUSPENSION', intent: 'SUSPEND', key: -1, value: suspension.codec.complete({ kind, name, tenantId }) };
}

test('a caller with some processes may suspend these, and no job type', async () => {
  const codeOf = async (command: AnyCommand) =>
    (await refusalOfTarget({ partition: {} as Partition, command }, [{ processIds: ['order'] }], {} as ReadModel))?.code;
  expect(await codeOf(suspend('PROCESS', 'order'))).toBeUndefined();
  expect(await codeOf(suspend('PROCESS', 'payroll'))).toBe(status.PERMISSION_DENIED);
  expect(await codeOf(suspend('JOB_TYPE', 'order'))).toBe(status.PERMISSION_DENIED);
});

test('a caller with some tenants may suspend in these', () => {
  const own = suspend('JOB_TYPE', 'work', 'a');
  expect(limitedToTenants(own, ['a'], 'SuspendJobType')).toBe(own);
  expect(limitedToTenants(own, ['b'], 'SuspendJobType')).toMatchObject({ code: status.PERMISSION_DENIED });
});
