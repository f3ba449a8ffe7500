/**
 * Processors of DEPLOYMENT. The deployment partition (partition 1) parses and checks all resources before it stores any. It then
 * distributes the result, which the other partitions store under the same keys.
 */
import { levelProblem } from '../../protocol/levels.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { boundGroups, needsSameDeployment } from '../bpmn/deployment/binding.ts';
import { modelFeatureAbove } from '../bpmn/deployment/model-features.ts';
import { type FoundResources, type Resource, readResources } from '../bpmn/deployment/read-resources.ts';
import { isSameGraph, newGraph, sameGraph } from '../bpmn/deployment/store-decisions.ts';
import { storeDeployment } from '../bpmn/deployment/store-deployment.ts';
import { isLatestVersion, latestVersion, newForm, newResource } from '../bpmn/deployment/store-files.ts';
import { isSameProcess, newProcess, sameProcess } from '../bpmn/deployment/store-processes.ts';
import { startProblem } from '../bpmn/lifecycle/process-definition.ts';
import { answerWhenCopied, definitionsChanged } from '../fleet/definitions.ts';
import type { Processing, Processors } from '../processing/processing.ts';
import { acknowledge, distribute, isProcessedDistribution } from '../routing/distribution.ts';
import { refuseDecision } from '../routing/membership.ts';
import { jobDefinitionProblem } from '../runs/job-definitions.ts';

type Command = RecordOf<'DEPLOYMENT'>;
type Deployment = Value<'DEPLOYMENT'>;

export const deploymentCommands: Processors<'DEPLOYMENT'> = { CREATE: deploy, DISTRIBUTE: storeDistributed };

function deploy(p: Processing, command: Command): Rejection | undefined {
  const { resources, tenantId } = command.value;
  if (resources.length === 0) return rejection('INVALID_ARGUMENT', 'Expected to deploy at least one resource, but none given');
  const elsewhere = refuseDecision(p);
  if (elsewhere !== undefined) return elsewhere;
  const { level } = p.state.partition;
  const found = readResources(resources);
  const problems = [...found.problems, ...startProblems(p, found)];
  if (problems.length > 0) {
    return rejection('INVALID_ARGUMENT', `Expected to deploy new resources, but encountered the following errors:\n${problems.join('\n')}`);
  }
  const feature = modelFeatureAbove(p.levels, level, found);
  if (feature !== undefined) return rejection('INVALID_STATE', levelProblem(feature, level));
  const [ofJobs] = found.processes.flatMap((one) => jobDefinitionProblem(p, one, tenantId) ?? []);
  if (ofJobs !== undefined) return rejection('INVALID_STATE', ofJobs);
  const deploymentKey = p.nextKey();
  const changed = (command.value.onlyChanged ? boundGroups(found) : [found]).filter((group) => hasNews(p, group, tenantId));
  const renewed = changed.flatMap(({ processes, graphs, forms, files }) => [...processes, ...graphs, ...forms, ...files]);
  const isNew = changed.length > 0;
  const stored = store(p, found, new Set(renewed.map(({ resource }) => resource)), tenantId, deploymentKey);
  const value = { ...command.value, ...stored, deploymentKey, warnings: found.warnings };
  const created = p.emit('DEPLOYMENT', 'CREATED', deploymentKey, isNew ? value : { ...value, resources: [] });
  if (isNew) {
    distribute(p, 'DEPLOYMENT', 'DISTRIBUTE', deploymentKey, newVersionsOf(value));
    definitionsChanged(p);
  }
  answerWhenCopied(p, created);
  return undefined;
}

function startProblems(p: Processing, { processes }: FoundResources): string[] {
  return processes.flatMap(({ resource, process }) => {
    const refused = startProblem(p, process);
    return refused === undefined ? [] : [`'${resource.resourceName}': ${refused.problem}`];
  });
}

type Stored = Pick<
  Deployment,
  'processesMetadata' | 'decisionsMetadata' | 'decisionRequirementsMetadata' | 'formMetadata' | 'resourceMetadata'
>;

/** Whether resources get new versions. If one of them is new, all of them do. */
function hasNews(p: Processing, found: FoundResources, tenantId: string): boolean {
  const { processes, graphs, forms, files } = found;
  return (
    processes.some((one) => !isSameProcess(p, one, tenantId)) ||
    graphs.some((one) => !isSameGraph(p, one, tenantId)) ||
    forms.some((one) => !isLatestVersion(p.state.forms, one, tenantId)) ||
    files.some((one) => !isLatestVersion(p.state.resources, one, tenantId)) ||
    needsSameDeployment(p, found, tenantId)
  );
}

/** Gives the definitions in the `renewed` files new versions, and finds the latest versions of the others. */
function store(p: Processing, found: FoundResources, renewed: ReadonlySet<Resource>, tenantId: string, deploymentKey: number): Stored {
  const isNew = ({ resource }: { readonly resource: Resource }): boolean => renewed.has(resource);
  const graphs = found.graphs.map((one) => (isNew(one) ? newGraph(p, one, tenantId, deploymentKey) : sameGraph(p, one, tenantId)));
  const formMetadata = found.forms.map((one) =>
    isNew(one) ? newForm(p, one, tenantId, deploymentKey) : latestVersion(p.state.forms, one, tenantId),
  );
  const resourceMetadata = found.files.map((one) =>
    isNew(one) ? newResource(p, one, tenantId, deploymentKey) : latestVersion(p.state.resources, one, tenantId),
  );
  return {
    processesMetadata: found.processes.map((one) =>
      isNew(one) ? newProcess(p, one, tenantId, deploymentKey) : sameProcess(p, one, tenantId),
    ),
    decisionsMetadata: graphs.flatMap(({ decisions }) => [...decisions]),
    decisionRequirementsMetadata: graphs.map(({ graph }) => graph),
    formMetadata,
    resourceMetadata,
  };
}

/** The other partitions store all that they are sent, so they get only the new versions. */
function newVersionsOf(value: Deployment): Deployment {
  const isNew = ({ isDuplicate }: { readonly isDuplicate: boolean }): boolean => !isDuplicate;
  return {
    ...value,
    processesMetadata: value.processesMetadata.filter(isNew),
    decisionsMetadata: value.decisionsMetadata.filter(isNew),
    decisionRequirementsMetadata: value.decisionRequirementsMetadata.filter(isNew),
    formMetadata: value.formMetadata.filter(isNew),
    resourceMetadata: value.resourceMetadata.filter(isNew),
  };
}

/**
 * Stores a deployment of the deployment partition with the same keys. A repeated command is only
 * acknowledged.
 */
function storeDistributed(p: Processing, command: Command): Rejection | undefined {
  if (!isProcessedDistribution(p, command.key)) storeDeployment(p, command.key, command.value);
  acknowledge(p, command.key);
  return undefined;
}
