/**
 * The first phase of the BPMN diagram layout: gives each node a column and a row. The longest path takes the first row. Each branch, loop
 * and bypass gets a row of its own below everything that it encloses, so the flows of a well-nested process do not cross.
 */
import { type Element, known } from './drawing.ts';
import { type Flow, type Graph } from './graph.ts';

export interface Grid {
  readonly columns: ReadonlyMap<Element, number>;
  readonly rows: ReadonlyMap<Element, number>;
  /** The row in which a flow runs sideways. Nothing else is in it between the flow's ends, and neither end is below it. */
  readonly lanes: ReadonlyMap<Flow, number>;
}

type Outgoing = (node: Element) => readonly Flow[];

export function gridOf({ nodes, flows }: Graph): Grid {
  const bySource = Map.groupBy(flows, ({ from }) => from);
  const outgoing: Outgoing = (node) => bySource.get(node) ?? [];
  const order = forwardOrder(nodes, outgoing);
  const columns = columnsOf(order, outgoing);
  const rows = new Rows(columns, outgoing, order);
  const entered = new Set(flows.filter((flow) => rows.isForward(flow)).map(({ to }) => to));
  for (const node of nodes) if (!entered.has(node)) rows.addBranch(node);
  for (const flow of flows) if (!rows.lanes.has(flow)) rows.addBranch(flow.to, flow);
  return { columns, rows: rows.rows, lanes: rows.lanes };
}

/** Each node comes after all that lead to it, except by a flow that closes a loop. */
function forwardOrder(nodes: readonly Element[], outgoing: Outgoing): Element[] {
  const seen = new Set<Element>();
  const finished: Element[] = [];
  const visit = (node: Element): void => {
    if (seen.has(node)) return;
    seen.add(node);
    for (const { to } of outgoing(node)) visit(to);
    finished.push(node);
  };
  for (const node of nodes) visit(node);
  return finished.reverse();
}

/** A join also stands right of the branches that end before it: the flows that come up to it would cross them otherwise. */
function columnsOf(order: readonly Element[], outgoing: Outgoing): Map<Element, number> {
  const places = new Map(order.map((node, at) => [node, at]));
  const next = (node: Element): Element[] => outgoing(node).flatMap(({ to }) => (known(places, to) > known(places, node) ? to : []));
  const entries = Map.groupBy(order.flatMap(next), (node) => node);
  const isJoin = (node: Element): boolean => (entries.get(node)?.length ?? 0) > 1;
  /** For each node that leads to no join: the number of columns from it to the end of its branch. */
  const lengths = new Map<Element, number>();
  for (const node of order.toReversed())
    if (!isJoin(node) && next(node).every((to) => lengths.has(to)))
      lengths.set(node, 1 + Math.max(0, ...next(node).map((to) => known(lengths, to))));
  const [columns, behindEnds] = [new Map<Element, number>(), new Map<Element, number>()];
  for (const node of order) {
    const behind = behindEnds.get(node) ?? 0;
    const column = Math.max(columns.get(node) ?? 0, isJoin(node) ? behind : 0);
    columns.set(node, column);
    const free = Math.max(behind, ...next(node).map((to) => column + 1 + (lengths.get(to) ?? 0)));
    for (const to of next(node)) {
      columns.set(to, Math.max(columns.get(to) ?? 0, column + 1));
      behindEnds.set(to, Math.max(behindEnds.get(to) ?? 0, free));
    }
  }
  return columns;
}

class Rows {
  readonly rows = new Map<Element, number>();
  readonly lanes = new Map<Flow, number>();
  readonly #columns: Grid['columns'];
  readonly #outgoing: Outgoing;
  /** How many nodes follow each on its longest path. Paths from boundary events do not count. */
  readonly #remaining = new Map<Element, number>();
  /** By column. */
  readonly #firstFreeRow: number[] = [];

  constructor(columns: Grid['columns'], outgoing: Outgoing, order: readonly Element[]) {
    this.#columns = columns;
    this.#outgoing = outgoing;
    for (const node of order.toReversed())
      this.#remaining.set(node, Math.max(0, ...this.#onward(node).map(({ to }) => 1 + known(this.#remaining, to))));
  }

  isForward({ from, to }: Flow): boolean {
    return known(this.#columns, from) < known(this.#columns, to);
  }

  /** Puts a path into one row, up to its end or to a node that is already placed. Then adds what branches off it, the innermost first. */
  addBranch(first: Element, entry?: Flow): void {
    const path: Element[] = [];
    const links = entry ? [entry] : [];
    for (let node: Element | undefined = first; node !== undefined && !this.rows.has(node);) {
      path.push(node);
      const next: Flow | undefined = this.#straightOn(node);
      if (next) links.push(next);
      node = next?.to;
    }
    const row = this.#reserve([first, ...links.flatMap(({ from, to }) => [from, to])]);
    for (const node of path) this.rows.set(node, row);
    for (const link of links) this.lanes.set(link, row);
    const leftOf = ({ from, to }: Flow): number => Math.min(known(this.#columns, from), known(this.#columns, to));
    const branches = path.flatMap(this.#outgoing).filter((flow) => !this.lanes.has(flow));
    for (const flow of branches.sort((one, other) => leftOf(other) - leftOf(one)))
      if (this.isForward(flow) || this.rows.has(flow.to)) this.addBranch(flow.to, flow);
  }

  #onward(node: Element): Flow[] {
    return this.#outgoing(node).filter((flow) => flow.source === node && this.isForward(flow));
  }

  #straightOn(node: Element): Flow | undefined {
    const worth = ({ to }: Flow): number => (this.rows.has(to) ? -1 : known(this.#remaining, to));
    return this.#onward(node).sort((one, other) => worth(other) - worth(one))[0];
  }

  #reserve(ends: readonly Element[]): number {
    const columns = ends.map((node) => known(this.#columns, node));
    const [first, last] = [Math.min(...columns), Math.max(...columns)];
    let row = 0;
    for (let column = first; column <= last; column++) row = Math.max(row, this.#firstFreeRow[column] ?? 0);
    for (let column = first; column <= last; column++) this.#firstFreeRow[column] = row + 1;
    return row;
  }
}
