/**
 * Finds gateways that join the tools of an AI agent. Elements whose paths meet at a join share one scope, and so give one result.
 * The agent needs a result for each call, and would wait forever.
 */
import { type ModelProblem, PROBLEMS_MAX, problem } from './problem.ts';
import { attribute, BPMN, bpmnChild, extension, reference, type XmlElement } from './xml/xml-element.ts';

/** The output collection from which an agent reads the results of its tools. */
const RESULTS = 'toolCallResults';
const JOINS = new Set(['parallelGateway', 'inclusiveGateway']);
const EXPECTED = 'each tool of an agent to give its own result';
const FOUND = 'this gateway joins the paths of several tools. Use an exclusive gateway, or give each tool its own path';

/** Returns a problem for each such gateway below `root`, at most {@link PROBLEMS_MAX}. */
export function toolJoins(root: XmlElement): readonly ModelProblem[] {
  const elements = [root];
  for (const element of elements) for (const child of element.children) elements.push(child);
  return elements
    .filter(isAgent)
    .flatMap(toolJoinsIn)
    .slice(0, PROBLEMS_MAX)
    .map((gateway) => problem(gateway, EXPECTED, FOUND));
}

function isAgent(element: XmlElement): boolean {
  const adHoc = element.name === 'adHocSubProcess' && element.namespace === BPMN ? extension(element, 'adHoc') : undefined;
  return adHoc !== undefined && attribute(adHoc, 'outputCollection') === RESULTS && extension(element, 'taskDefinition') !== undefined;
}

interface Edge {
  readonly from: string;
  readonly to: string;
}

function toolJoinsIn(agent: XmlElement): XmlElement[] {
  const edges = edgesOf(agent);
  const incoming = Map.groupBy(edges, ({ to }) => to);
  const outgoing = Map.groupBy(edges, ({ from }) => from);
  // How many tools reach each element. Two suffice, so the search visits an element at most twice.
  const tools = new Map<string, number>();
  for (const tool of outgoing.keys()) {
    if (incoming.has(tool)) continue;
    const reached = new Set([tool]);
    for (const id of reached) {
      const earlier = tools.get(id) ?? 0;
      tools.set(id, earlier + 1);
      if (earlier < 2) for (const { to } of outgoing.get(id) ?? []) reached.add(to);
    }
  }
  return agent.children.filter((element) => {
    const id = attribute(element, 'id');
    return JOINS.has(element.name) && (incoming.get(id)?.length ?? 0) > 1 && (tools.get(id) ?? 0) > 1;
  });
}

/** A token moves along sequence flows, from an activity to its boundary events, and through links. */
function edgesOf(subProcess: XmlElement): Edge[] {
  return subProcess.children.flatMap((element) => {
    const id = attribute(element, 'id');
    if (element.name === 'sequenceFlow') return { from: reference(element, 'sourceRef'), to: reference(element, 'targetRef') };
    if (element.name === 'boundaryEvent') return { from: reference(element, 'attachedToRef'), to: id };
    const link = bpmnChild(element, 'linkEventDefinition');
    if (link === undefined) return [];
    // No id contains a space.
    const name = `link ${attribute(link, 'name')}`;
    return element.name === 'intermediateThrowEvent' ? { from: id, to: name } : { from: name, to: id };
  });
}
