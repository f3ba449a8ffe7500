/**
 * Processor of FLEET_COPY: partition 1 of a cluster in a fleet copies the deployed definitions of the home, with their keys. The home is
 * the one cluster that takes deployments.
 *
 * The home sends the copy in steps, each of which may come late or twice. The last step has a digest of all definitions, which shows
 * whether the copy is complete; if not, the home compares again.
 */

import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { storeDeployment } from '../bpmn/deployment/store-deployment.ts';
import { definitionsDigest, isStored } from '../bpmn/deployment/stored-deployments.ts';
import { changeFleet } from '../fleet/change.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { tenantOfResource } from '../processing/target-tenant.ts';
import { answerWhenDistributed, decode, distribute } from '../routing/distribution.ts';
import { isHome } from '../routing/membership.ts';
import { adoptLimits } from './job-limit.ts';
import { deleteEverywhere } from './resource-deletion.ts';
import { adoptSuspensions } from './suspension.ts';

type Deployment = Value<'DEPLOYMENT'>;

export const fleetCopyCommands: Processors<'FLEET_COPY'> = { APPLY: apply };

function apply(p: Processing, { value: step }: RecordOf<'FLEET_COPY'>): Rejection | undefined {
  const known = p.state.fleet.value;
  const { fleetId, epoch, homeId } = known?.list ?? {};
  if (known === undefined || isHome(p) || step.fleetId !== fleetId || step.epoch !== epoch || step.homeId !== homeId)
    return rejection('INVALID_STATE', `Expected definitions from the home of the fleet, but they are from cluster ${step.homeId}`);
  if (step.revision < known.knownRevision)
    return rejection('INVALID_STATE', `Expected definitions of revision ${known.knownRevision}, but they are of ${step.revision}`);
  if (step.deployment.length > 0) store(p, decode('DEPLOYMENT', step.deployment) as Deployment);
  const tenantId = tenantOfResource(p.state, step.deletedKey);
  if (tenantId !== undefined && isStored(p.state, step.deletedKey)) deleteEverywhere(p, { resourceKey: step.deletedKey, tenantId });
  const isWhole = step.digest !== '' && step.digest === definitionsDigest(p.state);
  if (isWhole && step.isBehind) {
    adoptSuspensions(p, step.suspensions);
    adoptLimits(p, step.limits);
  }
  const next = {
    knownRevision: step.revision,
    revision: isWhole ? step.revision : known.revision,
    isBehind: !isWhole && known.revision !== step.revision && (step.isBehind || known.isBehind),
  };
  if (next.knownRevision !== known.knownRevision || next.revision !== known.revision || next.isBehind !== known.isBehind)
    changeFleet(p, next);
  answerWhenDistributed(p, p.compose('FLEET', 'CHANGED', -1, { ...known, ...next }));
  return undefined;
}

function store(p: Processing, whole: Deployment): void {
  const isNew = (key: number): boolean => !isStored(p.state, key);
  const lacking = {
    processesMetadata: whole.processesMetadata.filter(({ processDefinitionKey }) => isNew(processDefinitionKey)),
    decisionsMetadata: whole.decisionsMetadata.filter(({ decisionRequirementsKey }) => isNew(decisionRequirementsKey)),
    decisionRequirementsMetadata: whole.decisionRequirementsMetadata.filter(({ decisionRequirementsKey }) =>
      isNew(decisionRequirementsKey),
    ),
    formMetadata: whole.formMetadata.filter(({ formKey }) => isNew(formKey)),
    resourceMetadata: whole.resourceMetadata.filter(({ resourceKey }) => isNew(resourceKey)),
  };
  if (Object.values(lacking).every(({ length }) => length === 0)) return;
  const deployment = { ...whole, ...lacking };
  const key = p.nextKey();
  storeDeployment(p, key, deployment);
  distribute(p, 'DEPLOYMENT', 'DISTRIBUTE', key, deployment);
}
