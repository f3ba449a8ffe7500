/**
 * Processors of DEPLOYMENT. The deployment partition reads all resources before it stores any. The
 * other partitions store the same result.
 */
import { levelProblem } from '../../protocol/levels.ts';
import { type RecordOf, type Rejection, rejection } from '../../protocol/record.ts';
import type { Value } from '../../protocol/value-types.ts';
import { needsSameDeployment } from '../deployment/binding.ts';
import { modelFeatureAbove } from '../deployment/model-features.ts';
import { type FoundResources, readResources } from '../deployment/read-resources.ts';
import { isSameGraph, newGraph, sameGraph } from '../deployment/store-decisions.ts';
import { storeDeployment } from '../deployment/store-deployment.ts';
import { isLatestVersion, latestVersion, newForm, newResource } from '../deployment/store-files.ts';
import { isSameProcess, newProcess, sameProcess } from '../deployment/store-processes.ts';
import { jobDefinitionProblem } from '../enqueue/job-definitions.ts';
import { answerWhenCopied, definitionsChanged } from '../fleet/definitions.ts';
import { refuseDecision } from '../fleet/membership.ts';
import { acknowledge, distribute, isProcessedDistribution } from '../lifecycle/distribution.ts';
import { startProblem } from '../lifecycle/process-definition.ts';
import type { Processing, Processors } from '../processing.ts';

type Command = RecordOf<'DEPLOYMENT'>;
type Deployment = Value<'DEPLOYMENT'>;

export const deploymentCommands: Processors<'DEPLOYMENT'> = { CREATE: deploy, DISTRIBUTE: storeDistributed };

function deploy(p: Processing, command: Command): Rejection | undefined {
  const { resources, tenantId } = command.value;
  if (resources.length === 0) return rejection('INVALID_ARGUMENT', 'Expected to deploy at least one resource, but none given');
  const elsewhere = refuseDecision(p);
  if (elsewhere !== undefined) return elsewhere;
  const { level } = p.state.partition;
  const found = readResources(resources, level);
  const problems = [...found.problems, ...startProblems(p, found)];
  if (problems.length > 0) {
    return rejection('INVALID_ARGUMENT', `Expected to deploy new resources, but encountered the following errors:\n${problems.join('\n')}`);
  }
  const feature = modelFeatureAbove(p.levels, level, found);
  if (feature !== undefined) return rejection('INVALID_STATE', levelProblem(feature, level));
  const [ofJobs] = found.processes.flatMap((one) => jobDefinitionProblem(p, one, tenantId) ?? []);
  if (ofJobs !== undefined) return rejection('INVALID_STATE', ofJobs);
  const deploymentKey = p.nextKey();
  const isNew = hasNews(p, found, tenantId);
  const stored = isNew ? storeNew(p, found, tenantId, deploymentKey) : findSame(p, found, tenantId);
  const value = { ...command.value, ...stored, deploymentKey, warnings: found.warnings };
  const created = p.emit('DEPLOYMENT', 'CREATED', deploymentKey, isNew ? value : { ...value, resources: [] });
  if (isNew) {
    distribute(p, 'DEPLOYMENT', 'DISTRIBUTE', deploymentKey, value);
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

/**
 * Whether a deployment creates new versions. If one of its resources is new, all of them get a new
 * version.
 */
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

function storeNew(p: Processing, { processes, graphs, forms, files }: FoundResources, tenantId: string, deploymentKey: number): Stored {
  const decided = graphs.map((found) => newGraph(p, found, tenantId, deploymentKey));
  const formMetadata = forms.map((found) => newForm(p, found, tenantId, deploymentKey));
  const resourceMetadata = files.map((found) => newResource(p, found, tenantId, deploymentKey));
  return {
    processesMetadata: processes.map((found) => newProcess(p, found, tenantId, deploymentKey)),
    decisionsMetadata: decided.flatMap(({ decisions }) => [...decisions]),
    decisionRequirementsMetadata: decided.map(({ graph }) => graph),
    formMetadata,
    resourceMetadata,
  };
}

function findSame(p: Processing, { processes, graphs, forms, files }: FoundResources, tenantId: string): Stored {
  const known = graphs.map((found) => sameGraph(p, found, tenantId));
  return {
    processesMetadata: processes.map((found) => sameProcess(p, found, tenantId)),
    decisionsMetadata: known.flatMap(({ decisions }) => [...decisions]),
    decisionRequirementsMetadata: known.map(({ graph }) => graph),
    formMetadata: forms.map((found) => latestVersion(p.state.forms, found, tenantId)),
    resourceMetadata: files.map((found) => latestVersion(p.state.resources, found, tenantId)),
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
