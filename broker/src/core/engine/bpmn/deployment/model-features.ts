/**
 * Finds what a deployment uses that a leader with an older build could not run. That must wait until the cluster's feature level is raised,
 * which happens when an upgrade is finalized.
 */
import { FUNCTION_LEVELS } from '../../../feel/builtins/registry.ts';
import { decodeText } from '../../../protocol/decode-text.ts';
import type { Feature, FeatureLevels } from '../../../protocol/levels.ts';
import { isProblem } from '../../../protocol/problem.ts';
import { valueTypes } from '../../../protocol/value-types.ts';
import type { FoundResources } from './read-resources.ts';

/** Returns an element or a FEEL function that needs a higher level than `level`; undefined if there is none. */
export function modelFeatureAbove(
  levels: FeatureLevels,
  level: number,
  { processes, graphs }: FoundResources,
  functionLevels = FUNCTION_LEVELS,
): Feature | undefined {
  if (level >= levels.max) return undefined;
  for (const { id, type, eventType } of processes.flatMap(({ process }) => [...process.elements.values()])) {
    const value = valueTypes.PROCESS_INSTANCE.codec.complete({ bpmnElementType: type, bpmnEventType: eventType });
    const feature = levels.above(level, { valueType: 'PROCESS_INSTANCE', intent: 'ELEMENT_ACTIVATING', value });
    if (feature !== undefined) return { name: `the element '${id}'`, level: feature.level };
  }
  // Expressions are in many places of a model, so its text is searched. A false match, as in a comment, only delays the deployment.
  const texts = [...processes, ...graphs].map(({ resource }) => decodeText(resource.resource));
  for (const [name, first] of Object.entries(functionLevels)) {
    const call = new RegExp(`\\b${name.replaceAll(' ', '\\s+')}\\s*\\(`);
    if (first > level && texts.some((text) => !isProblem(text) && call.test(text))) return { name: `the function ${name}()`, level: first };
  }
  return undefined;
}
