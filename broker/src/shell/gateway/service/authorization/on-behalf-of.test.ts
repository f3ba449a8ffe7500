/** Tests what a cluster allows a caller whom a proxy names. */
import { expect, test } from 'vitest';
import { status } from '../../../../core/protocol/status.ts';
import { operations } from '../operations/operations.ts';
import { type AccessRule, Caller } from './caller.ts';
import { callerOnBehalf, onBehalfOfText } from './on-behalf-of.ts';

const rule = (rest: Partial<AccessRule> = {}): AccessRule[] => [{ who: ['group:sales'], may: ['operate'], ...rest }];

test.each<[string, AccessRule[], AccessRule[] | undefined, string[] | 'all' | 'none']>([
  ['both allow all', rule(), rule(), 'all'],
  ['the cluster limits', rule(), rule({ tenants: ['a'] }), ['a']],
  ['the proxy limits', rule({ tenants: ['a'] }), rule(), ['a']],
  ['the proxy limits, and the cluster has no rules', rule({ tenants: ['a'] }), undefined, ['a']],
  ['both limit', rule({ tenants: ['a', 'b'] }), rule({ tenants: ['b', 'c'] }), ['b']],
  ['they name different tenants', rule({ tenants: ['a'] }), rule({ tenants: ['b'] }), 'none'],
  ['the cluster has no rule for the caller', rule(), rule({ who: ['bob'] }), 'none'],
  ['the cluster allows something else', rule(), rule({ may: ['read'] }), 'none'],
])('%s', (_name, ofProxy, ofCluster, expected) => {
  const caller = callerOnBehalf(onBehalfOfText(new Caller('Zoë', ['sales'], ofProxy, 'token')), ofCluster) as Caller;
  const { refusal, tenantIds = 'all', actor } = caller.grant(operations.createProcessInstance);
  expect([actor, refusal === undefined ? tenantIds : 'none']).toEqual(['Zoë', expected]);
});

test.each(['', 'null', '{"name":"a","groups":[]}', '{"name":"a","groups":[],"rights":[{"may":"operate"}]}'])('%j is refused', (json) => {
  expect(callerOnBehalf(Buffer.from(json).toString('base64url'), undefined)).toMatchObject({ code: status.INVALID_ARGUMENT });
});
