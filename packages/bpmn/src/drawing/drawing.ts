/** The types that the automatic BPMN diagram layout produces: shapes, edges and labels, in the units of the diagram. */

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Size {
  readonly width: number;
  readonly height: number;
}

export type Bounds = Point & Size;

/** A flow element, an association or a process, as bpmn-moddle reads it. */
export interface Element {
  readonly name?: string;
  readonly flowElements?: readonly Element[];
  readonly artifacts?: readonly Element[];
  readonly sourceRef?: Element;
  readonly targetRef?: Element;
  readonly attachedToRef?: Element;
  $instanceOf(type: string): boolean;
}

/** A shape has `bounds`, and an edge has `points`. */
export interface Part {
  readonly element: Element;
  readonly bounds?: Bounds | undefined;
  readonly points?: readonly Point[] | undefined;
  readonly label?: Bounds | undefined;
}

/** A laid-out process, sub-process or part of one. Its top left corner is at 0, 0. */
export interface Drawing extends Size {
  /** The y of its first row, where a flow from outside meets it. */
  readonly axis: number;
  readonly parts: readonly Part[];
}

export function moved(parts: readonly Part[], by: Point): Part[] {
  const move = <P extends Point>(point: P): P => ({ ...point, x: point.x + by.x, y: point.y + by.y });
  return parts.map(({ element, bounds, points, label }) => ({
    element,
    bounds: bounds && move(bounds),
    points: points?.map(move),
    label: label && move(label),
  }));
}

/** Looks up a key that an earlier phase of the layout must have put into the map, and throws if it is missing. */
export function known<Key, Value>(map: ReadonlyMap<Key, Value>, key: Key): Value {
  const value = map.get(key);
  if (value === undefined) throw new Error('Expected the layout to have placed each element');
  return value;
}
