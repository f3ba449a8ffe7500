/**
 * The last phase of the BPMN diagram layout: turns the grid of a connected graph into coordinates. Columns, rows and the gaps between
 * columns are as small as their content allows. A flow runs sideways in a row, its "lane". Where a shape is in its way, it runs up or down
 * on a "track", a vertical line in a gap.
 */
import { type Bounds, type Drawing, type Element, known, moved, type Part, type Point } from './drawing.ts';
import { type Figure, figureOf } from './figure.ts';
import { type Graph } from './graph.ts';
import { type Grid, gridOf } from './grid.ts';
import { labelSize } from './label-size.ts';
import { type Route, routesOf } from './routes.ts';

/** `track`: between two flows side by side. `arrow`: the last straight piece of a flow. `label`: around the label of a flow. */
const SPACE = { column: 36, row: 24, track: 12, arrow: 22, label: 4 };

/** From left to right, a gap has tracks of flows that leave the column before it, labels, and tracks of flows that enter the next. */
interface Gap {
  readonly leaving: readonly Element[];
  readonly entering: readonly Element[];
  readonly x: number;
  readonly labelX: number;
  readonly width: number;
}

export class Sheet implements Drawing {
  readonly grid: Grid;
  readonly parts: readonly Part[];
  readonly width: number;
  readonly height: number;
  readonly axis: number;
  /** By column: the x of its middle. */
  readonly middles = new Map<number, number>();
  readonly #axes = new Map<number, number>();
  readonly #gaps = new Map<number, Gap>();
  readonly #figures = new Map<Element, Figure>();
  readonly #shapes = new Map<Element, Bounds>();
  /** By boundary event: how far below the line of its activity its flows turn to their track. */
  readonly #turns = new Map<Element, number>();

  /** `contents` has the drawings of the sub-processes. */
  constructor(graph: Graph, contents: ReadonlyMap<Element, Drawing>) {
    this.grid = gridOf(graph);
    const routes = routesOf(graph, this.grid);
    for (const node of graph.nodes) this.#addFigure(node, contents.get(node), graph.boundaryEvents.get(node) ?? [], routes);
    this.width = this.#placeColumns(graph.nodes, routes);
    this.height = this.#placeRows(graph.nodes, routes);
    this.axis = known(this.#axes, 0);
    const shapes = graph.nodes.flatMap((node) => moved(known(this.#figures, node).parts, this.#placeOf(node)));
    for (const { element, bounds } of shapes) if (bounds) this.#shapes.set(element, bounds);
    this.parts = [...shapes, ...routes.map((route) => this.#edgeOf(route))];
  }

  /** The middle of a node's left or right side. */
  sideOf(node: Element, side: 'left' | 'right'): Point {
    const { x, width } = known(this.#shapes, node);
    return { x: side === 'left' ? x : x + width, y: this.#placeOf(node).y };
  }

  #placeOf(node: Element): Point {
    return { x: known(this.middles, known(this.grid.columns, node)), y: known(this.#axes, known(this.grid.rows, node)) };
  }

  #addFigure(node: Element, content: Drawing | undefined, events: readonly Element[], routes: readonly Route[]): void {
    const routeOf = (event: Element): Route[] => routes.filter(({ flow }) => flow.source === event);
    const depthOf = (event: Element): number => Math.max(0, ...routeOf(event).map(({ lane }) => lane));
    // The event with the lowest lane is leftmost, so that their flows do not cross.
    const ordered = events.toSorted((one, other) => depthOf(other) - depthOf(one));
    const figure = figureOf(node, content, ordered);
    let { down } = figure;
    for (const event of ordered.toReversed().filter((one) => routeOf(one).some(({ out }) => out === 'track'))) {
      down += SPACE.track;
      this.#turns.set(event, down);
    }
    this.#figures.set(node, { ...figure, down });
  }

  #placeColumns(nodes: readonly Element[], routes: readonly Route[]): number {
    const columnOf = (node: Element): number => known(this.grid.columns, node);
    const byColumn = Map.groupBy(nodes, columnOf);
    let x = 0;
    for (let column = 0; column <= byColumn.size; column++) {
      const leaving = routes
        .filter(({ flow, out }) => out === 'track' && columnOf(flow.from) === column - 1)
        .map(({ flow }) => flow.source);
      const entering = routes.filter((route) => route.in === 'track' && columnOf(route.flow.to) === column).map(({ flow }) => flow.to);
      const labels = routes.filter(({ labelGap }) => labelGap === column).map(({ flow }) => labelSize(flow.element.name).width);
      const gap = gapAt(x, [...new Set(leaving)], [...new Set(entering)], Math.max(0, ...labels));
      const width = Math.max(gap.width, column === 0 || column === byColumn.size ? 0 : SPACE.column);
      this.#gaps.set(column, { ...gap, width });
      const figures = (byColumn.get(column) ?? []).map((node) => known(this.#figures, node));
      x += width + Math.max(0, ...figures.map(({ left }) => left));
      this.middles.set(column, x);
      x += Math.max(0, ...figures.map(({ right }) => right));
    }
    return x;
  }

  #placeRows(nodes: readonly Element[], routes: readonly Route[]): number {
    const byRow = Map.groupBy(nodes, (node) => known(this.grid.rows, node));
    const byLane = Map.groupBy(routes, ({ lane }) => lane);
    let y = -SPACE.row;
    for (let row = 0; byRow.has(row) || byLane.has(row); row++) {
      const figures = (byRow.get(row) ?? []).map((node) => known(this.#figures, node));
      const labels = (byLane.get(row) ?? []).map(({ flow }) => labelSize(flow.element.name).height + SPACE.label);
      y += SPACE.row + Math.max(0, ...labels, ...figures.map(({ up }) => up));
      this.#axes.set(row, y);
      y += Math.max(0, ...figures.map(({ down }) => down));
    }
    return y;
  }

  #edgeOf(route: Route): Part {
    const { element } = route.flow;
    const y = known(this.#axes, route.lane);
    const size = labelSize(element.name);
    const label = element.name ? { x: known(this.#gaps, route.labelGap).labelX, y: y - SPACE.label - size.height, ...size } : undefined;
    return { element, points: [...this.#wayOut(route, y), ...this.#wayIn(route, y)], label };
  }

  #wayOut({ flow: { source, from }, out }: Route, laneY: number): Point[] {
    if (out === 'level') return [this.sideOf(from, 'right')];
    const bottom = this.#bottomOf(source);
    if (out === 'below') return [bottom, { x: bottom.x, y: laneY }];
    const gap = known(this.#gaps, known(this.grid.columns, from) + 1);
    const x = gap.x + SPACE.track * (1 + gap.leaving.indexOf(source));
    const y = this.#placeOf(from).y + (this.#turns.get(source) ?? 0);
    return [...(source === from ? [this.sideOf(from, 'right')] : [bottom, { x: bottom.x, y }]), { x, y }, { x, y: laneY }];
  }

  #wayIn({ flow: { to }, in: leg }: Route, laneY: number): Point[] {
    const left = this.sideOf(to, 'left');
    if (leg === 'level') return [left];
    const bottom = this.#bottomOf(to);
    if (leg === 'below') return [{ x: bottom.x, y: laneY }, bottom];
    const gap = known(this.#gaps, known(this.grid.columns, to));
    const x = gap.x + gap.width - SPACE.arrow - SPACE.track * gap.entering.indexOf(to);
    return [{ x, y: laneY }, { x, y: left.y }, left];
  }

  #bottomOf(element: Element): Point {
    const { x, y, width, height } = known(this.#shapes, element);
    return { x: x + width / 2, y: y + height };
  }
}

function gapAt(x: number, leaving: readonly Element[], entering: readonly Element[], labelWidth: number): Gap {
  const tracks = SPACE.track * leaving.length;
  const label = labelWidth > 0 ? labelWidth + 2 * SPACE.label + SPACE.track : 0;
  const arrival = entering.length > 0 ? SPACE.arrow + SPACE.track * entering.length : 0;
  return { leaving, entering, x, labelX: x + tracks + SPACE.label, width: tracks + label + arrival };
}
