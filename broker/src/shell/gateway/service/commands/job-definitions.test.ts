/** What a caller is told when a partition lacks the definition of its job type. */
import { expect, test } from 'vitest';
import { status } from '../../../../core/protocol/status.ts';
import type { ServiceContext } from '../context/gateway-context.ts';
import { refuse } from '../requests/refusal.ts';
import { withJobDefinition } from './job-definitions.ts';

const LACKING = refuse(status.NOT_FOUND, 'no such process', { name: 'DEFINITION_NOT_FOUND' });

test.each([
  ['has got it', { key: 1 }, { key: 1 }],
  ['is late', LACKING, { code: status.UNAVAILABLE, isUnwritten: true, reason: { name: 'NOT_WRITTEN' } }],
])('after the deployment, the partition %s', async (_, second, expected) => {
  const submit: ServiceContext['submit'] = (_rpc, _request, caller) => caller.answer({} as never, undefined, 0);
  const answers = [LACKING, second];
  const result = await withJobDefinition({ submit }, { type: 'mail', tenantId: '' }, () => Promise.resolve(answers.shift()));
  expect(result).toMatchObject(expected);
});
