/** The public API of @millrace/bpmn. */
export type { Activity, Branch, Conditions, Events, Flow } from './flow.ts';
export { type LayoutOptions, layOut } from './layout.ts';
export type {
  CallOptions,
  CompensateOptions,
  DecisionOptions,
  Duration,
  ElementOptions,
  EventSubProcessOptions,
  Expression,
  FixedDuration,
  ForEachOptions,
  MessageOptions,
  ProcessOptions,
  ScriptOptions,
  ServiceTaskOptions,
  SignalOptions,
  SignalStartOptions,
  ThrowSignalOptions,
  TimerOptions,
  UserTaskOptions,
} from './options.ts';
export {
  defineProcess,
  type JobTypesOf,
  type ProcessDefinition,
  type Resource,
  type RetiredJobTypes,
  type VariablesOf,
} from './process.ts';
export { type VariableTypes, variables } from './variables.ts';
