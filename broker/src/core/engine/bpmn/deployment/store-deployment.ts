/**
 * Stores a deployment whose keys and versions were assigned elsewhere: by partition 1, which takes the deployments, or by the cluster that
 * takes them for a fleet.
 */
import type { Value } from '../../../protocol/value-types.ts';
import { digest } from '../../processing/digest.ts';
import type { Processing } from '../../processing/processing.ts';
import { storeDecision, storeGraph } from './store-decisions.ts';
import { storeForm, storeResource } from './store-files.ts';
import { storeProcess } from './store-processes.ts';

/** Stores all definitions with their keys and versions. `key` is that of the distributed command. */
export function storeDeployment(p: Processing, key: number, value: Value<'DEPLOYMENT'>): void {
  // Files are found by their digest, because two files of a deployment may have the same name.
  const byDigest = new Map(value.resources.map(({ resource }) => [digest(resource), resource]));
  const bytesOf = (checksum: string): Uint8Array => byDigest.get(checksum) ?? new Uint8Array(0);
  for (const graph of value.decisionRequirementsMetadata) storeGraph(p, graph, value.deploymentKey, bytesOf(graph.checksum));
  for (const decision of value.decisionsMetadata) storeDecision(p, decision);
  for (const form of value.formMetadata) storeForm(p, form, bytesOf(form.checksum));
  for (const file of value.resourceMetadata) storeResource(p, file, bytesOf(file.checksum));
  for (const process of value.processesMetadata) storeProcess(p, process, bytesOf(process.checksum));
  p.emit('DEPLOYMENT', 'DISTRIBUTED', key, { ...value, resources: [] });
}
