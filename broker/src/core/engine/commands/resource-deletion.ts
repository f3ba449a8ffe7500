/**
 * Processor of RESOURCE_DELETION: deletes a process version, a decision graph, a form or a linked
 * file, here and then on the other partitions.
 */
import { wireKey } from '../../protocol/key.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import { isStored } from '../bpmn/deployment/stored-deployments.ts';
import { closeStartSubscriptions, deleteProcessWhenUnused, openStartSubscriptions } from '../bpmn/lifecycle/process-definition.ts';
import { answerWhenCopied, definitionsChanged } from '../fleet/definitions.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { acknowledge, distribute, isProcessedDistribution } from '../routing/distribution.ts';
import { refuseDecision } from '../routing/membership.ts';

type Command = RecordOf<'RESOURCE_DELETION'>;

export const resourceDeletionCommands: Processors<'RESOURCE_DELETION'> = {
  DELETE: (p, command) => (p.config.partition === p.config.deploymentPartition ? decide(p, command) : deleteDistributed(p, command)),
};

function decide(p: Processing, command: Command): Rejection | undefined {
  const { resourceKey } = command.value;
  const elsewhere = refuseDecision(p);
  if (elsewhere !== undefined) return elsewhere;
  const name = wireKey(p.config.deploymentPartition, resourceKey);
  if (!isStored(p.state, resourceKey))
    return rejection('NOT_FOUND', `Expected to delete resource but no resource found with key '${name}'`);
  if (p.state.elements.instanceCount(resourceKey) > 0)
    return rejection('INVALID_STATE', `Expected to delete resource with key '${name}' but there are still running instances`);
  const deleting = deleteEverywhere(p, command.value);
  definitionsChanged(p);
  answerWhenCopied(p, deleting);
  return undefined;
}

/** On the deployment partition: deletes a definition on all partitions. Returns the first event. */
export function deleteEverywhere(p: Processing, value: Command['value']): Command {
  const key = p.nextKey();
  const deleting = p.emit('RESOURCE_DELETION', 'DELETING', key, value);
  deleteResource(p, value.resourceKey);
  p.emit('RESOURCE_DELETION', 'DELETED', key, value);
  distribute(p, 'RESOURCE_DELETION', 'DELETE', key, value);
  return deleting;
}

/**
 * Deletes what the deployment partition has deleted. Running instances continue; the process
 * version is removed after the last of them.
 */
function deleteDistributed(p: Processing, command: Command): Rejection | undefined {
  if (!isProcessedDistribution(p, command.key)) {
    p.emit('RESOURCE_DELETION', 'DELETING', command.key, command.value);
    deleteResource(p, command.value.resourceKey);
    p.emit('RESOURCE_DELETION', 'DELETED', command.key, command.value);
  }
  acknowledge(p, command.key);
  return undefined;
}

function deleteResource(p: Processing, key: number): void {
  const graph = p.state.decisions.requirements.get(key);
  const form = p.state.forms.get(key);
  const file = p.state.resources.get(key);
  if (p.state.definitions.get(key)?.state === 'ACTIVE') deleteProcess(p, key);
  if (form !== undefined) p.emit('FORM', 'DELETED', key, { ...form.value, resource: new Uint8Array(0) });
  if (file !== undefined) p.emit('RESOURCE', 'DELETED', key, { ...file.value, resource: new Uint8Array(0) });
  if (graph === undefined) return;
  for (const decisionKey of p.state.decisions.ofRequirements(key)) {
    const decision = p.state.decisions.get(decisionKey);
    if (decision !== undefined) p.emit('DECISION', 'DELETED', decisionKey, decision.value);
  }
  p.emit('DECISION_REQUIREMENTS', 'DELETED', key, { ...graph.value, resource: new Uint8Array(0) });
}

/**
 * Deletes a process version. If it was the latest, the start events of the version before open
 * again.
 */
function deleteProcess(p: Processing, key: number): void {
  const { definitions } = p.state;
  const row = definitions.get(key);
  if (row === undefined) return;
  const { tenantId, bpmnProcessId } = row.value;
  const wasLatest = definitions.latest(tenantId, bpmnProcessId)?.value.processDefinitionKey === key;
  const timers = wasLatest ? closeStartSubscriptions(p, key) : [];
  p.emit('PROCESS', 'DELETING', key, { ...row.value, resource: new Uint8Array(0) });
  deleteProcessWhenUnused(p, key);
  const latest = wasLatest ? definitions.latest(tenantId, bpmnProcessId) : undefined;
  if (latest !== undefined) openStartSubscriptions(p, latest.value.processDefinitionKey, timers);
}
