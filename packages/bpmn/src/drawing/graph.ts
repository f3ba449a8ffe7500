/** The content of a process or sub-process as a graph, in which a boundary event is a part of its activity. */
import type { Element } from './drawing.ts';

/** A sequence flow, or the association of a boundary event with its compensation handler. */
export interface Flow {
  readonly element: Element;
  /** The element at which the flow begins: the node `from` itself, or one of its boundary events. */
  readonly source: Element;
  readonly from: Element;
  readonly to: Element;
}

export interface Graph {
  /** Start events come first. */
  readonly nodes: readonly Element[];
  readonly flows: readonly Flow[];
  readonly boundaryEvents: ReadonlyMap<Element, readonly Element[]>;
}

export function graphOf({ flowElements = [], artifacts = [] }: Element): Graph {
  const all = new Set(flowElements.filter((one) => one.$instanceOf('bpmn:FlowNode')));
  const hostOf = (one: Element): Element =>
    one.attachedToRef?.$instanceOf('bpmn:Activity') && all.has(one.attachedToRef) ? one.attachedToRef : one;
  const isStart = (one: Element): number => Number(one.$instanceOf('bpmn:StartEvent'));
  const nodes = [...all].filter((one) => hostOf(one) === one).sort((left, right) => isStart(right) - isStart(left));
  const handlers = artifacts.filter(
    (one) => one.sourceRef?.$instanceOf('bpmn:BoundaryEvent') && one.targetRef?.$instanceOf('bpmn:Activity'),
  );
  const flows = [...flowElements, ...handlers].flatMap((element) => {
    const { sourceRef: source, targetRef: target } = element;
    return source && target && all.has(source) && all.has(target) ? { element, source, from: hostOf(source), to: hostOf(target) } : [];
  });
  const attached = [...all].filter((one) => hostOf(one) !== one);
  return { nodes, flows, boundaryEvents: Map.groupBy(attached, hostOf) };
}

/** The part of a graph that has only these nodes. */
export function subgraph({ flows, boundaryEvents }: Graph, nodes: readonly Element[]): Graph {
  const own = new Set(nodes);
  return { nodes, flows: flows.filter(({ from, to }) => own.has(from) && own.has(to)), boundaryEvents };
}

/** The parts that no flow connects, such as event sub-processes. */
export function componentsOf(graph: Graph): Graph[] {
  const parents = new Map<Element, Element>();
  const rootOf = (node: Element): Element => {
    let root = node;
    for (let next = parents.get(root); next !== undefined; next = parents.get(root)) root = next;
    return root;
  };
  for (const { from, to } of graph.flows) if (rootOf(from) !== rootOf(to)) parents.set(rootOf(to), rootOf(from));
  return [...Map.groupBy(graph.nodes, rootOf).values()].map((nodes) => subgraph(graph, nodes));
}
