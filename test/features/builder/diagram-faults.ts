/** Finds what makes a diagram hard to read. It knows only the file, not how it was laid out. */
import { BpmnModdle } from 'bpmn-moddle';

interface Point {
  readonly x: number;
  readonly y: number;
}
interface Box extends Point {
  readonly width: number;
  readonly height: number;
}
interface Element {
  readonly id: string;
  readonly name?: string;
  readonly $parent?: Element;
  readonly attachedToRef?: Element;
  readonly sourceRef?: Element;
  readonly targetRef?: Element;
  readonly flowElements?: readonly Element[];
  $instanceOf(type: string): boolean;
}
interface Part {
  readonly bpmnElement: Element;
  readonly bounds?: Box;
  readonly waypoint?: readonly Point[];
  readonly label?: { readonly bounds: Box };
}
interface Named extends Box {
  readonly of: Element;
}

const overlap = (a: Box, b: Box) => a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;
const grown = ({ x, y, width, height }: Box, by: number) => ({ x: x - by, y: y - by, width: width + 2 * by, height: height + 2 * by });
const holds = (a: Box, b: Box) => a.x <= b.x && a.y <= b.y && b.x + b.width <= a.x + a.width && b.y + b.height <= a.y + a.height;
const isInside = (one: Element, scope: Element): boolean =>
  one.$parent !== undefined && (one.$parent === scope || isInside(one.$parent, scope));
const contentOf = (scope: Element): Element[] => (scope.flowElements ?? []).flatMap((one) => [one, ...contentOf(one)]);
const boxOf = ({ x, y, width, height }: Box, of: Element): Named => ({ x, y, width, height, of });

function segmentsOf({ bpmnElement, waypoint = [] }: Part): Named[] {
  return waypoint.slice(1).map((to, at) => {
    const from = waypoint[at] ?? to;
    const size = { width: Math.abs(from.x - to.x), height: Math.abs(from.y - to.y) };
    return { x: Math.min(from.x, to.x), y: Math.min(from.y, to.y), ...size, of: bpmnElement };
  });
}

/** A shape is in the way of all that is not inside it, and must hold the rest. */
const collides = (shape: Named, other: Named) => (isInside(other.of, shape.of) ? !holds(shape, other) : overlap(shape, other));

/** Flows with neither end in common must not run along one line: a reader could not tell where each leads. */
function shareLine(a: Named, b: Named): boolean {
  if (a.x !== b.x && a.y !== b.y) return false;
  if (a.of.sourceRef === b.of.sourceRef || a.of.targetRef === b.of.targetRef) return false;
  const along = (at: 'x' | 'y', size: 'width' | 'height') => Math.min(a[at] + a[size], b[at] + b[size]) > Math.max(a[at], b[at]);
  return (
    (a.y === b.y && a.height + b.height === 0 && along('x', 'width')) || (a.x === b.x && a.width + b.width === 0 && along('y', 'height'))
  );
}

const moddle = new BpmnModdle({});

async function planeOf(xml: string): Promise<Part & { planeElement: Part[] }> {
  const { diagrams } = (await moddle.fromXML(xml)).rootElement as { diagrams: { plane: Part & { planeElement: Part[] } }[] };
  return (diagrams[0] as (typeof diagrams)[0]).plane;
}

/** Returns one line for each fault, and the size of the whole diagram. */
export async function diagramFaults(xml: string): Promise<{ faults: string[]; width: number; height: number }> {
  const { bpmnElement: process, planeElement: parts } = await planeOf(xml);
  const shapes = parts.flatMap(({ bounds, bpmnElement }) => (bounds ? boxOf(bounds, bpmnElement) : []));
  const labels = parts.flatMap(({ label, bpmnElement }) => (label ? boxOf(label.bounds, bpmnElement) : []));
  const segments = parts.flatMap(segmentsOf);
  const pairs = (what: string, left: Named[], right: Named[], isFault: (a: Named, b: Named) => boolean) =>
    left.flatMap((a) => right.filter((b) => a !== b && isFault(a, b)).map((b) => `${what}: ${a.of.id}, ${b.of.id}`));
  const isAt = (point: Point | undefined, end: Element | undefined) =>
    point !== undefined &&
    shapes.some((shape) => shape.of === end && holds(grown(shape, 1), { x: point.x, y: point.y, width: 0, height: 0 }));
  const isLoose = ({ bpmnElement: flow, waypoint }: Part) =>
    waypoint && !(isAt(waypoint[0], flow.sourceRef) && isAt(waypoint.at(-1), flow.targetRef));
  const lacksLabel = ({ bpmnElement: one, label }: Part) => one.name && !one.$instanceOf('bpmn:Activity') && label === undefined;
  const isDrawn = (one: Element) => parts.some(({ bpmnElement }) => bpmnElement === one);
  const belongs = (a: Named, b: Named) => isInside(a.of, b.of) || a.of.attachedToRef === b.of || b.of.attachedToRef === a.of;
  const faults = [
    ...contentOf(process).flatMap((one) => (isDrawn(one) ? [] : `not drawn: ${one.id}`)),
    ...parts.filter(isLoose).map(({ bpmnElement }) => `loose end: ${bpmnElement.id}`),
    ...parts.filter(lacksLabel).map(({ bpmnElement }) => `no place for the label: ${bpmnElement.id}`),
    ...segments.flatMap(({ width, height, of }) => (width > 0 && height > 0 ? `slanted: ${of.id}` : [])),
    ...pairs('shapes overlap', shapes, shapes, (a, b) => !belongs(a, b) && collides(a, b)),
    ...pairs('flow through a shape', shapes, segments, collides),
    ...pairs('label on a shape', shapes, labels, collides),
    ...pairs('labels overlap', labels, labels, overlap),
    ...pairs('flow through a label', labels, segments, overlap),
    ...pairs('flows on one line', segments, segments, shareLine),
  ];
  const all = [...shapes, ...labels, ...segments];
  const extent = (at: 'x' | 'y', size: 'width' | 'height') =>
    Math.max(...all.map((one) => one[at] + one[size])) - Math.min(...all.map((one) => one[at]));
  return { faults: [...new Set(faults)], width: extent('x', 'width'), height: extent('y', 'height') };
}

/** The pairs of flows that cross and have neither end in common. Some graphs cannot be drawn without. */
export async function crossings(xml: string): Promise<string[]> {
  const segments = (await planeOf(xml)).planeElement.flatMap(segmentsOf);
  const isOther = (a: Element, b: Element) => a.sourceRef !== b.sourceRef && a.targetRef !== b.targetRef;
  return segments.flatMap((a) =>
    segments.filter((b) => a.width === 0 && isOther(a.of, b.of) && overlap(a, b)).map((b) => `${a.of.id}, ${b.of.id}`),
  );
}
