/**
 * Implements the permission `tasks`, which lets people work only on their own user tasks. No operation accepts it directly. The REST API
 * first checks that a request is about one of the caller's tasks, and then runs it as a delegate: the same caller, with the rule widened to
 * `read` and `operate`. A proxy sends the delegate's rules to the cluster along with the request.
 */
import { isProblem } from '../../../core/protocol/problem.ts';
import { type AccessRule, Caller } from '../../gateway/service/authorization/caller.ts';
import { callerOnBehalf } from '../../gateway/service/authorization/on-behalf-of.ts';
import type { Refusal } from '../../gateway/service/requests/refusal.ts';
import type { AccessSettings } from './access-file.ts';

/** The delegate's form of a rule. `tasks` stays in it, which tells a cluster that its proxy has checked the task. */
function widened(rule: AccessRule): AccessRule {
  return { ...rule, may: ['tasks', 'read', 'operate'] };
}

/** Returns the delegate for a request that was checked against `taskRules`. `others`: further rules that the request relies on. */
export function delegateOf(caller: Caller, taskRules: readonly AccessRule[], others: readonly AccessRule[] = []): Caller {
  return new Caller(caller.name, caller.groups, [...taskRules.map(widened), ...others], caller.proof, caller.rates);
}

/** Returns the caller that a proxy names, with this cluster's rules. Rules with `tasks` apply only if the proxy has sent a delegate. */
export function callerBehindProxy(text: string, settings: AccessSettings | undefined): Caller | Refusal {
  const { rules, taskRules = [] } = settings ?? {};
  const plain = callerOnBehalf(text, rules);
  const told = taskRules.length === 0 ? undefined : callerOnBehalf(text, undefined);
  if (rules === undefined || told === undefined || isProblem(told) || isProblem(plain)) return plain;
  const others = told.rules.filter(({ may }) => !may.includes('tasks'));
  // The proxy's filter also passes what the caller's other rules allow there, so this cluster's rules must cover those rules too.
  const isChecked = others.length < told.rules.length && others.every((other) => plain.rules.some((own) => covers(own, other)));
  return isChecked ? callerOnBehalf(text, [...rules, ...taskRules.map(widened)]) : plain;
}

function covers(outer: AccessRule, inner: AccessRule): boolean {
  const has = (all: readonly string[] | undefined, some: readonly string[] | undefined): boolean =>
    all === undefined || some?.every((one) => all.includes(one)) === true;
  return has(outer.may, inner.may) && has(outer.tenants, inner.tenants) && has(outer.processes, inner.processes);
}
