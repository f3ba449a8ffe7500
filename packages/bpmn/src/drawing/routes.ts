/**
 * Routes the sequence flows of a BPMN diagram whose nodes are on a grid. A flow goes from its source down to its "lane", the grid row in
 * which it runs sideways, and from there up to its target. A vertical leg runs straight if the cells on its way are empty, and otherwise on
 * a "track" of its own in the gap beside the column. So no flow meets a shape.
 */
import { type Element, known } from './drawing.ts';
import { type Flow, type Graph } from './graph.ts';
import type { Grid } from './grid.ts';

/**
 * How a flow connects a node with its lane. `level`: the node is in the lane. `below`: through its lower side. `track`: through the gap.
 */
export type Leg = 'level' | 'below' | 'track';

export interface Route {
  readonly flow: Flow;
  readonly lane: number;
  readonly out: Leg;
  readonly in: Leg;
  /** The gap that has its label. Gap n is left of column n. */
  readonly labelGap: number;
}

export function routesOf({ nodes, flows, boundaryEvents }: Graph, { columns, rows, lanes }: Grid): Route[] {
  const byColumn = Map.groupBy(nodes, (node) => known(columns, node));
  const legOf = (node: Element, lane: number, isOpenBelow: boolean): Leg => {
    const row = known(rows, node);
    if (row === lane) return 'level';
    const isInTheWay = (other: Element): boolean => known(rows, other) > row && known(rows, other) <= lane;
    return isOpenBelow && !known(byColumn, known(columns, node)).some(isInTheWay) ? 'below' : 'track';
  };
  // Whether a flow may use a node's lower side. An event has its label there, and an activity may have boundary events there.
  const isOpenBelow = (node: Element): boolean => !node.$instanceOf('bpmn:Event') && !boundaryEvents.has(node);
  const outs = new Map(
    flows.map((flow) => [flow, legOf(flow.from, known(lanes, flow), flow.source !== flow.from || isOpenBelow(flow.from))]),
  );
  // Flows that come and flows that go do not share a side.
  const leftBelow = new Set(flows.filter((flow) => outs.get(flow) === 'below').map(({ from }) => from));
  return flows.map((flow) => {
    const [lane, from, to] = [known(lanes, flow), known(columns, flow.from), known(columns, flow.to)];
    const isOpen = isOpenBelow(flow.to) && !leftBelow.has(flow.to);
    return { flow, lane, out: known(outs, flow), in: legOf(flow.to, lane, isOpen), labelGap: to < from ? from : from + 1 };
  });
}
