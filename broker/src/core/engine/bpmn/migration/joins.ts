/**
 * Migrates sequence flows that wait at a joining gateway. The mapping names the gateway, and each taken flow that has no counterpart.
 * Camunda 8 documentation, "Process instance migration", section about joining gateways.
 */
import type { ExecutableElement, SequenceFlow } from '../../../model/executable.ts';
import { comingFlows, parallelJoinsOf } from '../../../model/reachability.ts';
import type { Rejection } from '../../../protocol/record.ts';
import { JOINING_GATEWAYS } from '../../../protocol/values/process-instance.ts';
import { contextOf, type ElementContext, valueInScope } from '../../processing/element-context.ts';
import type { TakenFlow } from '../../state/taken-flows.ts';
import { isJoinReady } from '../lifecycle/joins.ts';
import { type MigrationPlan, refuseMigration } from './plan.ts';

/** Most flows that wait at the gateways of a scope. Each of them is written anew, so a migration of more is rejected. */
const WAITING_FLOWS_MAX = 1_000;

/** A waiting flow and what it becomes. */
interface MovedFlow {
  readonly from: TakenFlow;
  readonly to: SequenceFlow;
}

/** Finds what the waiting flows of a scope become, or why that is not possible. */
export function planWaitingFlows(plan: MigrationPlan, { p, key, instance }: ElementContext): readonly MovedFlow[] | Rejection {
  const moved: MovedFlow[] = [];
  const invalid = (problem: string): Rejection => refuseMigration(plan.root, 'INVALID_STATE', problem);
  for (const from of p.state.elements.takenFlows(key)) {
    const gateway = plan.source.elements.get(from.targetId);
    if (gateway === undefined || !JOINING_GATEWAYS.has(gateway.type) || isJoinReady(p, instance, gateway))
      return invalid(`sequence flow '${from.flowId}' is being taken. Please retry the migration later.`);
    const target = plan.targets.get(gateway.id);
    const to = plan.flows.get(from.flowId) ?? (plan.infersFlows ? target && counterpartOf(plan, from.flowId, target) : undefined);
    if (target === undefined || to === undefined) {
      const missing = target === undefined ? `gateway '${gateway.id}'` : `sequence flow '${from.flowId}'`;
      return invalid(
        `no mapping instruction defined for ${missing}. Sequence flow '${from.flowId}' waits at gateway '${gateway.id}', so both need a mapping.`,
      );
    }
    if (target.type !== gateway.type || target.incoming.length < gateway.incoming.length)
      return invalid(`gateway '${gateway.id}' is mapped to '${target.id}', which has another type or fewer incoming sequence flows`);
    if (plan.targets.get(gateway.scope?.id ?? '') !== target.scope)
      return invalid(`the flow scope of gateway '${gateway.id}' is changed. The flow scope must be unchanged.`);
    if (to.target !== target || moved.some((other) => other.to === to))
      return invalid(`sequence flow '${from.flowId}' is mapped to '${to.id}', which does not lead to '${target.id}' or has another source`);
    moved.push({ from, to });
  }
  const count = moved.reduce((sum, { from }) => sum + from.count, 0);
  return count <= WAITING_FLOWS_MAX ? moved : invalid(`${count} sequence flows wait at gateways, more than ${WAITING_FLOWS_MAX}`);
}

/** For a flow without a mapping: the flow into `gateway` that comes from the same element. Of several, the one with the same id. */
function counterpartOf({ source, targets }: MigrationPlan, flowId: string, gateway: ExecutableElement): SequenceFlow | undefined {
  const fromId = source.flows.get(flowId)?.source.id ?? '';
  const found = gateway.incoming.filter((flow) => flow.source.id === (targets.get(fromId)?.id ?? fromId));
  return found.length === 1 ? found[0] : found.find(({ id }) => id === flowId);
}

/** Rejects a migration after which a parallel join would wait for ever: some of its incoming flows can get a token, but not all. */
export function refuseEndlessJoin({ root, target }: MigrationPlan, elementKeys: readonly number[]): Rejection | undefined {
  const { p } = root;
  const joins = parallelJoinsOf(target);
  for (const key of elementKeys) {
    const scope = contextOf(p, key)?.element;
    const own = joins.filter((join) => join.scope === scope);
    if (own.length === 0) continue;
    const active = [...p.state.elements.children(key)].map((child) => contextOf(p, child)?.element);
    const awaited = [...p.state.elements.flowTargets(key).keys()].map((id) => target.elements.get(id));
    // Where the tokens of this scope are. The children of a multi-instance body are left out: they are the same element as the body.
    const positions = [...active, ...awaited].flatMap((element) => (element !== undefined && element.scope === scope ? element : []));
    for (const join of own) {
      const served = new Set([...p.state.elements.arrivedFlows(key, join.id), ...comingFlows(join, positions).map(({ id }) => id)]);
      const missing = join.incoming.find(({ id }) => !served.has(id));
      if (served.size > 0 && missing !== undefined)
        return refuseMigration(
          root,
          'INVALID_STATE',
          `it would wait for ever at the join '${join.id}', because the branch of '${missing.source.id}' never begins for it. Migrate it when it has moved on, or set checkJoins to false (--allow-stranded) and start the branch with a modification.`,
        );
    }
  }
  return undefined;
}

/** Deletes the waiting flows of a scope, before it is migrated. */
export function deleteWaitingFlows({ p, instance }: ElementContext, moved: readonly MovedFlow[]): void {
  for (const { from } of moved) {
    const value = valueInScope(instance, { type: 'SEQUENCE_FLOW', id: from.flowId, eventType: 'UNSPECIFIED' }, from.targetId);
    p.emitWhole('PROCESS_INSTANCE', 'SEQUENCE_FLOW_DELETED', p.nextKey(), value);
  }
}

/** Takes the flows of the target definition instead, after the scope was migrated. */
export function takeWaitingFlows({ p, instance }: ElementContext, moved: readonly MovedFlow[]): void {
  for (const { from, to } of moved) {
    const value = valueInScope(instance, { type: 'SEQUENCE_FLOW', id: to.id, eventType: 'UNSPECIFIED' }, to.target.id);
    for (let left = from.count; left > 0; left--) p.emitWhole('PROCESS_INSTANCE', 'SEQUENCE_FLOW_TAKEN', p.nextKey(), value);
  }
}
