/**
 * Public API for tools that read BPMN as the broker does, such as test kits and code generators.
 */
export { type BpmnModel, readBpmn } from './core/model/bpmn-model.ts';
export { type Bounds, type Diagram, type DiagramEdge, type DiagramShape, readDiagram } from './core/model/diagram.ts';
export type { ExecutableElement, ExecutableProcess, SequenceFlow } from './core/model/executable.ts';
export type { ModelProblem } from './core/model/problem.ts';
export { describeProcess, type ProcessDescription, type ProcessParameter } from './core/model/process-description.ts';
