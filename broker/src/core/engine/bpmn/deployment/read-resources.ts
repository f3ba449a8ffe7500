/**
 * Reads the resources of a deployment: processes, decision graphs, forms and linked files, or
 * everything that is wrong with them. Stores nothing.
 */
import type { DecisionGraph } from '../../../dmn/decision-model.ts';
import { readDmn } from '../../../dmn/read-dmn.ts';
import { readBpmn } from '../../../model/bpmn-model.ts';
import type { ExecutableProcess } from '../../../model/executable.ts';
import { type ModelProblem, problemText } from '../../../model/problem.ts';
import { readForm, resourceKind } from '../../../model/resource.ts';
import { decodeText } from '../../../protocol/decode-text.ts';
import { isProblem } from '../../../protocol/problem.ts';
import type { Value } from '../../../protocol/value-types.ts';

/** One file of a deployment. */
export type Resource = Value<'DEPLOYMENT'>['resources'][number];

/** One process found in a resource. */
export interface FoundProcess {
  readonly resource: Resource;
  readonly process: ExecutableProcess;
}

/** One decision requirements graph: all of a resource. */
export interface FoundGraph {
  readonly resource: Resource;
  readonly graph: DecisionGraph;
}

/** One form, or one file that jobs link to: all of a resource. */
export interface FoundFile {
  readonly resource: Resource;
  readonly id: string;
  readonly versionTag: string;
}

/** What a deployment brings. With problems nothing of it may be stored. */
export interface FoundResources {
  readonly processes: readonly FoundProcess[];
  readonly graphs: readonly FoundGraph[];
  readonly forms: readonly FoundFile[];
  readonly files: readonly FoundFile[];
  readonly problems: readonly string[];
  /** Features that the files use and that the broker ignores. */
  readonly warnings: readonly Warning[];
}

/** One warning as the deployment shows it. */
export type Warning = Value<'DEPLOYMENT'>['warnings'][number];

/** Reads all resources; an id may come once only in a deployment. */
export function readResources(resources: readonly Resource[]): FoundResources {
  const processes: FoundProcess[] = [];
  const graphs: FoundGraph[] = [];
  const forms: FoundFile[] = [];
  const files: FoundFile[] = [];
  const warnings: Warning[] = [];
  const problems: string[] = [];
  for (const resource of resources.map(withPlainBytes)) {
    const problem = readResource(resource, { processes, graphs, forms, files, warnings });
    if (problem !== undefined) problems.push(problem);
  }
  const decisions = graphs.flatMap(({ resource, graph }) => [...graph.decisions.keys()].map((id) => ({ resource, id })));
  problems.push(
    ...repeated(
      'process',
      processes.map(({ resource, process }) => ({ resource, id: process.id })),
    ),
    ...repeated(
      'decision requirements graph',
      graphs.map(({ resource, graph }) => ({ resource, id: graph.id })),
    ),
    ...repeated('decision', decisions),
    ...repeated('form', forms),
    ...repeated('resource', files),
  );
  return { processes, graphs, forms, files, problems, warnings };
}

/**
 * Returns the resource with its bytes as a Uint8Array and no subclass of it. What is deployed goes
 * into the state, and that must be the same on the leader and on the replicas that read the log.
 */
function withPlainBytes({ resourceName, resource }: Resource): Resource {
  return { resourceName, resource: new Uint8Array(resource.buffer, resource.byteOffset, resource.byteLength) };
}

interface Found {
  readonly processes: FoundProcess[];
  readonly graphs: FoundGraph[];
  readonly forms: FoundFile[];
  readonly files: FoundFile[];
  readonly warnings: Warning[];
}

function readResource(resource: Resource, found: Found): string | undefined {
  const { resourceName } = resource;
  const kind = resourceKind(resourceName);
  if (isProblem(kind)) return kind.problem;
  if (kind === 'bpmn') return readProcesses(resource, found);
  if (kind === 'dmn') return readDecisions(resource, found);
  const isForm = kind === 'form';
  const text = decodeText(resource.resource);
  if (isProblem(text)) return `'${resourceName}': Expected a file in UTF-8 or UTF-16, but it ${text.problem}`;
  const file = readForm(text, isForm ? 'a form' : 'a resource');
  if (isProblem(file)) return `'${resourceName}': ${file.problem}`;
  (isForm ? found.forms : found.files).push({ resource, ...file });
  return undefined;
}

function readProcesses(resource: Resource, { processes, warnings }: Found): string | undefined {
  const model = readBpmn(resource.resource);
  if ('problems' in model) return problemText(resource.resourceName, model.problems);
  for (const process of model.processes) processes.push({ resource, process });
  warnings.push(...model.warnings.map((one) => warningOf(resource, one)));
  return undefined;
}

function readDecisions(resource: Resource, { graphs, warnings }: Found): string | undefined {
  const model = readDmn(resource.resource);
  if ('problems' in model) return problemText(resource.resourceName, model.problems);
  graphs.push({ resource, graph: model.graph });
  warnings.push(...model.warnings.map((one) => warningOf(resource, one)));
  return undefined;
}

function warningOf({ resourceName }: Resource, { elementId, problem }: ModelProblem): Warning {
  return { resourceName, elementId, message: problem };
}

function repeated(kind: string, found: readonly { readonly resource: Resource; readonly id: string }[]): string[] {
  const names = new Map<string, string>();
  const problems: string[] = [];
  for (const { resource, id } of found) {
    const other = names.get(id);
    if (other !== undefined)
      problems.push(`Expected each ${kind} id once, but '${id}' is in the resources '${other}' and '${resource.resourceName}'`);
    names.set(id, resource.resourceName);
  }
  return problems;
}
