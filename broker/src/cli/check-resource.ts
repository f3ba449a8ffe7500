/** Checks a file with the code that a deployment runs, without a broker. */

import { readResources } from '../core/engine/bpmn/deployment/read-resources.ts';
import { evidentMistakes } from '../core/engine/bpmn/deployment/strict-deployment.ts';
import { factsOf, sorted } from './process-facts.ts';

/** What a deployment of a file would find. */
export interface ResourceCheck {
  /** Why the broker would refuse it. Empty: it can be deployed. */
  readonly problems: readonly string[];
  /** What it asks for and will not get. */
  readonly warnings: readonly { readonly elementId: string; readonly message: string }[];
  readonly processIds: readonly string[];
  readonly decisionIds: readonly string[];
  /** The job types that need a worker, without those that are expressions. */
  readonly jobTypes: readonly string[];
}

/** Checks a BPMN, DMN or form file. The ending of `name` says which it is. */
export function checkResource(name: string, content: string): ResourceCheck {
  const { problems, warnings, processes, graphs } = readResources([{ resourceName: name, resource: Buffer.from(content) }]);
  const mistakes = evidentMistakes([{ name, content: Buffer.from(content) }]);
  return {
    problems: mistakes === undefined ? problems : [...problems, mistakes],
    warnings: warnings.map(({ elementId, message }) => ({ elementId, message })),
    processIds: processes.map(({ process }) => process.id),
    decisionIds: graphs.flatMap(({ graph }) => [...graph.decisions.keys()]),
    jobTypes: sorted(factsOf(processes.map(({ process }) => process)).jobs.keys()),
  };
}
