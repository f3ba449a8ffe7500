/**
 * Public API for tools that read BPMN as the broker does, such as test kits and code generators.
 */
import { type BpmnModel, readBpmn as readModel } from './core/model/bpmn-model.ts';
import type { ModelProblem } from './core/model/problem.ts';

export type { BpmnModel } from './core/model/bpmn-model.ts';
export { type Bounds, type Diagram, type DiagramEdge, type DiagramShape, readDiagram } from './core/model/diagram.ts';
export type { ExecutableElement, ExecutableProcess, SequenceFlow } from './core/model/executable.ts';
export type { ModelProblem } from './core/model/problem.ts';
export { describeProcess, type ProcessDescription, type ProcessParameter } from './core/model/process-description.ts';

/**
 * Reads a BPMN 2.0 file, and returns its executable processes or its problems. Drawings, lanes, data and annotations are ignored.
 * `level`: the feature level in force; by default all extensions are read.
 */
export function readBpmn(xml: string | Uint8Array, level?: number): BpmnModel {
  const model = readModel(xml, level);
  return 'problems' in model ? { problems: model.problems.map(withMessage) } : { ...model, warnings: model.warnings.map(withMessage) };
}

function withMessage(found: ModelProblem): ModelProblem {
  return { ...found, message: found.problem };
}
