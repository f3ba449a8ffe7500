/** Rebuilds deployments from the stored definitions, to send them to new partitions and to the other clusters of a fleet. */
import { type Value, valueTypes } from '../../../protocol/value-types.ts';
import { digest } from '../../processing/digest.ts';
import type { State } from '../../state/state.ts';

type Deployment = Value<'DEPLOYMENT'>;

/** What one definition adds to a deployment. */
interface StoredDefinition {
  readonly deploymentKey: number;
  readonly checksum: string;
  readonly file: Deployment['resources'][number];
  readonly metadata: Partial<Deployment>;
}

/** The keys of all processes, decision graphs, forms and files, in the order of their deployment. */
export function definitionKeys({ definitions, decisions, forms, resources }: State): readonly number[] {
  const active = [...definitions.table.entries()].filter(([, { state }]) => state === 'ACTIVE');
  const others = [decisions.requirements, forms.table, resources.table].flatMap((table) => [...table.entries()].map(([key]) => key));
  return [...active.map(([key]) => key), ...others].sort((left, right) => left - right);
}

/** Whether a key is among the {@link definitionKeys}. */
export function isStored(state: State, key: number): boolean {
  return storedDefinition(state, key) !== undefined;
}

/** A hash of the keys of all definitions, by which two clusters can tell whether they have the same ones. */
export function definitionsDigest(state: State): string {
  return digest(Uint8Array.from(definitionKeys(state).join(), (character) => character.charCodeAt(0)));
}

/**
 * The next deployment with a definition in `keys` that still exists, searching from the index `start`. `end` is the index after its last
 * definition. Undefined if nothing is left.
 */
export function nextDeployment(
  state: State,
  keys: readonly number[],
  start: number,
): { readonly deployment: Deployment; readonly end: number } | undefined {
  const found: StoredDefinition[] = [];
  let end = start;
  for (; end < keys.length; end++) {
    const definition = storedDefinition(state, keys[end] as number);
    if (definition === undefined) continue;
    if (found[0] !== undefined && found[0].deploymentKey !== definition.deploymentKey) break;
    found.push(definition);
  }
  const [first] = found;
  if (first === undefined) return undefined;
  const all = <K extends keyof Deployment>(member: K): unknown[] => found.flatMap(({ metadata }) => (metadata[member] ?? []) as unknown[]);
  const lists = {
    processesMetadata: all('processesMetadata'),
    decisionsMetadata: all('decisionsMetadata'),
    decisionRequirementsMetadata: all('decisionRequirementsMetadata'),
    formMetadata: all('formMetadata'),
    resourceMetadata: all('resourceMetadata'),
  } as Partial<Deployment>;
  // A file can have several processes, and is sent once.
  const files = new Map(found.map(({ checksum, file }) => [checksum, file]));
  const { deploymentKey } = first;
  return { deployment: valueTypes.DEPLOYMENT.codec.complete({ ...lists, deploymentKey, resources: [...files.values()] }), end };
}

function storedDefinition({ definitions, decisions, forms, resources }: State, key: number): StoredDefinition | undefined {
  const process = definitions.get(key);
  if (process?.state === 'ACTIVE') return stored(process.value, (metadata) => ({ processesMetadata: [metadata] }));
  const form = forms.get(key);
  if (form !== undefined) return stored(form.value, (metadata) => ({ formMetadata: [metadata] }));
  const resource = resources.get(key);
  if (resource !== undefined) return stored(resource.value, (metadata) => ({ resourceMetadata: [metadata] }));
  const graph = decisions.requirements.get(key);
  if (graph === undefined) return undefined;
  const decisionsMetadata = decisions.ofRequirements(key).flatMap((decisionKey) => {
    const decision = decisions.get(decisionKey);
    return decision === undefined ? [] : [{ ...decision.value, isDuplicate: false }];
  });
  return stored(graph.value, (metadata) => ({ decisionRequirementsMetadata: [metadata], decisionsMetadata }));
}

function stored<
  V extends { readonly deploymentKey: number; readonly checksum: string; readonly resourceName: string; readonly resource: Uint8Array },
>(
  { resource, ...value }: V,
  metadataOf: (metadata: Omit<V, 'resource'> & { readonly isDuplicate: boolean }) => Partial<Deployment>,
): StoredDefinition {
  const { deploymentKey, checksum, resourceName } = value;
  return { deploymentKey, checksum, file: { resourceName, resource }, metadata: metadataOf({ ...value, isDuplicate: false }) };
}
