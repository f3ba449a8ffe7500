/**
 * The permission `tasks`. No operation of the table accepts it, so by itself it allows nothing. The REST API checks whose task a
 * request is about, and then runs that request with the rights of a delegate.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import { type AccessRule, Caller } from '../../gateway/service/authorization/caller.ts';
import { callerOnBehalf } from '../../gateway/service/authorization/on-behalf-of.ts';
import type { Refusal } from '../../gateway/service/requests/refusal.ts';
import type { AccessSettings } from './access-file.ts';

/** `tasks` stays in the rule, so that a cluster knows that its proxy has checked the task. */
function widened(rule: AccessRule): AccessRule {
  return { ...rule, may: ['tasks', 'read', 'operate'] };
}

/** Returns who runs a request that was checked against `taskRules`. `others`: further rules that the request relies on. */
export function delegateOf(caller: Caller, taskRules: readonly AccessRule[], others: readonly AccessRule[] = []): Caller {
  return new Caller(caller.name, caller.groups, [...taskRules.map(widened), ...others], caller.proof, caller.rates);
}

/** Returns the caller that a proxy names. The rules with `tasks` count only for a delegate of that proxy. */
export function callerBehindProxy(text: string, settings: AccessSettings | undefined): Caller | Refusal {
  const { rules, taskRules = [] } = settings ?? {};
  const plain = callerOnBehalf(text, rules);
  const told = taskRules.length === 0 ? undefined : callerOnBehalf(text, undefined);
  if (rules === undefined || told === undefined || isProblem(told) || isProblem(plain)) return plain;
  const others = told.rules.filter(({ may }) => !may.includes('tasks'));
  // The proxy has not limited what the other rules let the caller read, so this cluster must allow that, too.
  const isChecked = others.length < told.rules.length && others.every((other) => plain.rules.some((own) => covers(own, other)));
  return isChecked ? callerOnBehalf(text, [...rules, ...taskRules.map(widened)]) : plain;
}

function covers(outer: AccessRule, inner: AccessRule): boolean {
  const has = (all: readonly string[] | undefined, some: readonly string[] | undefined): boolean =>
    all === undefined || some?.every((one) => all.includes(one)) === true;
  return has(outer.may, inner.may) && has(outer.tenants, inner.tenants) && has(outer.processes, inner.processes);
}
