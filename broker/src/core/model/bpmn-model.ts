/** Reads a BPMN file as executable processes, or returns all its problems. */
import { isProblem } from '../protocol/problem.ts';
import { executableProcess } from './bpmn/executable-process.ts';
import { type BpmnGraph, readGraph } from './bpmn/graph.ts';
import type { ExecutableProcess } from './executable.ts';
import { firstEngine } from './foreign-engines.ts';
import { TextCompiler } from './model-text.ts';
import { about, type ModelProblem, PROBLEMS_MAX } from './problem.ts';
import { processProblems } from './rules/all-rules.ts';
import {
  definitionsRule,
  elementsById,
  executableProcesses,
  executableRule,
  flagRule,
  idRule,
  vocabularyRule,
} from './rules/document-rules.ts';
import { warningsOf } from './warnings.ts';
import type { XmlElement } from './xml/xml-element.ts';
import { readXml } from './xml/xml-reader.ts';

/**
 * The executable processes of a file in file order, at least one. Otherwise its problems, from one
 * to `PROBLEMS_MAX`.
 */
export type BpmnModel =
  | {
      readonly processes: readonly ExecutableProcess[];
      /** Problems that do not prevent the deployment. */
      readonly warnings: readonly ModelProblem[];
    }
  | { readonly problems: readonly ModelProblem[] };

/**
 * Reads a BPMN 2.0 file. Processes that are not executable, drawings, lanes, data and annotations
 * are ignored.
 */
export function readBpmn(xml: string | Uint8Array): BpmnModel {
  const root = readXml(xml);
  if (isProblem(root)) return { problems: [{ elementId: '', elementType: 'xml', problem: root.problem }] };
  const problems = definitionsRule(root);
  return problems.length > 0 ? { problems } : readDefinitions(root);
}

/**
 * Reads a file that is already deployed. Its processes run even if this version would refuse the
 * file. A process that can no longer be built is left out.
 */
export function readStoredBpmn(xml: string): readonly ExecutableProcess[] {
  const root = readXml(xml);
  if (isProblem(root)) return [];
  const compiler = new TextCompiler();
  const byId = elementsById(root);
  return executableProcesses(root).flatMap((process) => {
    try {
      return [executableProcess({ compiler, graph: readGraph(process), elementsById: byId })];
    } catch (error) {
      // A stack overflow depends on this machine and not on the file. Leaving the process out would make this replica differ from the
      // others.
      if (error instanceof RangeError) throw error;
      // An expression no longer compiles. The caller reports that the process is missing.
      return [];
    }
  });
}

function readDefinitions(root: XmlElement): BpmnModel {
  const compiler = new TextCompiler();
  const byId = elementsById(root);
  const graphs = executableProcesses(root).map(readGraph);
  const context = (graph: BpmnGraph) => ({ compiler, graph, elementsById: byId });
  const problems = [
    ...executableRule(root),
    ...vocabularyRule(root),
    ...idRule(root),
    ...flagRule(root),
    ...graphs.flatMap((graph) => processProblems(context(graph))),
  ];
  if (problems.length > 0) return { problems: distinct([...foreignProblem(root), ...problems]).slice(0, PROBLEMS_MAX) };
  const processes = graphs.map((graph) => executableProcess(context(graph)));
  const beside = root.children.filter(({ name }) => REFERRED.has(name));
  return { processes, warnings: distinct(warningsOf([...executableProcesses(root), ...beside], compiler)) };
}

/** Root elements that processes refer to. */
const REFERRED: ReadonlySet<string> = new Set(['message', 'signal', 'error', 'escalation']);

/** Says that the model is written for another engine, because this explains its other problems. */
function foreignProblem(root: XmlElement): readonly ModelProblem[] {
  const engine = firstEngine(root);
  if (engine === undefined) return [];
  const remedy = `'millrace convert FILE' converts it and lists what is left to decide`;
  return [about(root, `This model is written for ${engine.name}, whose '${engine.prefix}:' extensions are nothing here: ${remedy}`)];
}

/** Removes repeated problems. For example, two events that refer to one faulty message both report its problem. */
function distinct(problems: readonly ModelProblem[]): readonly ModelProblem[] {
  const seen = new Set<string>();
  return problems.filter((one) => {
    const key = `${one.elementId}\n${one.elementType}\n${one.problem}`;
    return !seen.has(key) && seen.add(key);
  });
}
