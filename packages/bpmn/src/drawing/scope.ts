/** Draws a process or sub-process. Its unconnected parts stand below each other, and a long one is wrapped like a line of text. */
import { type Drawing, type Element, known, moved, type Part, type Point } from './drawing.ts';
import { componentsOf, type Flow, type Graph, graphOf, subgraph } from './graph.ts';
import { Sheet } from './sheet.ts';

/** A diagram of this width can be read whole on a laptop. */
const WIDTH_WRAPPED = 1_400;
/** Between two lines or parts, and beside the lines for the flow that connects them. */
const SPACE = { line: 48, side: 24 };

/** Returns undefined if it has no content. */
export function drawScope(scope: Element): Drawing | undefined {
  const graph = graphOf(scope);
  const contents = new Map<Element, Drawing>();
  for (const node of graph.nodes) {
    const content = drawScope(node);
    if (content) contents.set(node, content);
  }
  const [first, ...rest] = componentsOf(graph).map((component) => wrapped(component, contents));
  return first && rest.reduce(above, first);
}

function above(upper: Drawing, lower: Drawing): Drawing {
  const y = upper.height + SPACE.line;
  const parts = [...upper.parts, ...moved(lower.parts, { x: 0, y })];
  return { width: Math.max(upper.width, lower.width), height: y + lower.height, axis: upper.axis, parts };
}

function wrapped(graph: Graph, contents: ReadonlyMap<Element, Drawing>): Drawing {
  const whole = new Sheet(graph, contents);
  const breaks = breaksOf(graph, whole);
  if (breaks.length === 0) return whole;
  const columnOf = (node: Element): number => known(whole.grid.columns, node);
  const lines = [undefined, ...breaks].map((entry, at) => {
    const [first, next] = [entry ? columnOf(entry.to) : 0, breaks[at]];
    const nodes = graph.nodes.filter((node) => columnOf(node) >= first && (next === undefined || columnOf(node) < columnOf(next.to)));
    return new Sheet(subgraph(graph, entry ? [...new Set([entry.to, ...nodes])] : nodes), contents);
  });
  const parts: Part[] = [];
  let y = 0;
  for (const [at, line] of lines.entries()) {
    const [flow, next] = [breaks[at], lines[at + 1]];
    const edge = flow && next ? [{ element: flow.element, points: wayToNextLine(flow, line, next) }] : [];
    parts.push(...moved([...line.parts, ...edge], { x: SPACE.side, y }));
    y += line.height + SPACE.line;
  }
  const width = Math.max(...lines.map((line) => line.width)) + 2 * SPACE.side;
  return { width, height: y - SPACE.line, axis: lines[0]?.axis ?? 0, parts };
}

/** The flows at which to wrap, so that the lines are about equally long. Each is the only way from one column to the next. */
function breaksOf({ flows }: Graph, { grid, middles, width }: Sheet): Flow[] {
  const columnOf = (node: Element): number => known(grid.columns, node);
  const crosses = (flow: Flow, gap: number): boolean => columnOf(flow.from) < gap !== columnOf(flow.to) < gap;
  const isOnlyWay = (flow: Flow): boolean =>
    columnOf(flow.to) === columnOf(flow.from) + 1 && !flows.some((other) => other !== flow && crosses(other, columnOf(flow.to)));
  const isPlain = ({ element, source, from, to }: Flow): boolean =>
    !element.name && source === from && !from.$instanceOf('bpmn:StartEvent') && !to.$instanceOf('bpmn:EndEvent');
  const count = Math.ceil(width / WIDTH_WRAPPED);
  const candidates = count > 1 ? flows.filter((flow) => isPlain(flow) && isOnlyWay(flow)) : [];
  const xOf = ({ from, to }: Flow): number => (known(middles, columnOf(from)) + known(middles, columnOf(to))) / 2;
  const nearest = (x: number): Flow[] => candidates.toSorted((one, other) => Math.abs(xOf(one) - x) - Math.abs(xOf(other) - x)).slice(0, 1);
  return [...new Set(Array.from({ length: count - 1 }, (_, at) => nearest(((at + 1) * width) / count)).flat())];
}

function wayToNextLine({ from, to }: Flow, line: Sheet, next: Sheet): Point[] {
  const [start, end] = [line.sideOf(from, 'right'), next.sideOf(to, 'left')];
  const [right, left] = [line.width + SPACE.side, -SPACE.side];
  const [between, endY] = [line.height + SPACE.line / 2, line.height + SPACE.line + end.y];
  return [start, { x: right, y: start.y }, { x: right, y: between }, { x: left, y: between }, { x: left, y: endY }, { x: end.x, y: endY }];
}
