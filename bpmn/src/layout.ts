/** Gives a BPMN model a diagram. `bpmn-auto-layout` places the elements, or `plain-layout.ts` where that fails. */
import { layoutProcess } from 'bpmn-auto-layout';
import { BpmnModdle } from 'bpmn-moddle';
import { type Bounds, drawPlainly, type FlowElement, type Point } from './plain-layout.ts';

/** The options of `layOut`. */
export interface LayoutOptions {
  /** The process to draw, if the file has several. Default: the first. */
  readonly processId?: string;
}

/** Elements of one process, without sequence flows. The time of the layout grows with the square of their number. */
const ELEMENTS_MAX = 1_000;

/** A label as bpmn-js wraps it, in units of the diagram. */
const LABEL = { width: 90, lineHeight: 14, charactersPerLine: 15, gap: 5 };

/** An object of bpmn-moddle, with the members that are used here. */
interface Node extends FlowElement {
  readonly id: string;
  readonly name?: string;
  readonly flowElements?: readonly Node[];
  readonly artifacts?: readonly Node[];
  readonly $parent?: Node;
  readonly sourceRef?: Node;
  readonly targetRef?: Node;
  readonly plane?: Node;
  readonly bpmnElement?: Node;
  readonly bounds?: Bounds;
  readonly waypoint?: readonly Point[];
  get(list: string): Node[];
  set(name: string, value: unknown): void;
}

/**
 * Returns the model with a new diagram of one process, in place of any that it had. Sub-processes are drawn open. Pools,
 * lanes, annotations, and associations other than those of compensation are not drawn. Rejects when the XML is no BPMN, and
 * with RangeError when the process is not in it or has more than 1,000 elements.
 */
export async function layOut(xml: string, { processId }: LayoutOptions = {}): Promise<string> {
  const moddle = new BpmnModdle();
  const definitions = (await moddle.fromXML(xml)).rootElement as Node;
  const roots = definitions.get('rootElements');
  const process = roots.find((root) => root.$instanceOf('bpmn:Process') && (processId ?? root.id) === root.id);
  if (process === undefined) throw new RangeError(`Expected a process${processId ? ` '${processId}'` : ''} in the model, but found none`);
  const standIns = addStandIns(moddle, process, xml);
  const all = contentOf(process);
  const count = all.filter((one) => !one.$instanceOf('bpmn:SequenceFlow')).length;
  if (count > ELEMENTS_MAX)
    throw new RangeError(
      `Expected at most ${ELEMENTS_MAX} elements to lay out, but '${process.id}' has ${count}. Split it with call activities`,
    );
  linkFlows(all);
  // The library draws the first process, and opens the sub-processes that the old diagram shows open.
  definitions.set('rootElements', [process, ...roots.filter((root) => root !== process)]);
  const planeElement = all
    .filter((one) => one.$instanceOf('bpmn:SubProcess'))
    .map((bpmnElement) => moddle.create('bpmndi:BPMNShape', { id: `${bpmnElement.id}_di`, bpmnElement, isExpanded: true }));
  const plane = moddle.create('bpmndi:BPMNPlane', { bpmnElement: process, planeElement });
  definitions.set('diagrams', [moddle.create('bpmndi:BPMNDiagram', { plane })]);
  const drawn = (await drawnByLibrary(moddle, definitions, all)) ?? withPlainDiagram(moddle, definitions, process);
  removeStandIns(drawn, standIns);
  for (const shape of partsOf(drawn)) {
    const bounds = labelBounds(shape);
    if (bounds) shape.set('label', moddle.create('bpmndi:BPMNLabel', { bounds: moddle.create('dc:Bounds', bounds) }));
  }
  // The writer leaves these two as they are, and a parser would read them as spaces in an attribute.
  return (await moddle.toXML(drawn, { format: true })).xml.replace(/[\t\r]/g, (character) => `&#${character.charCodeAt(0)};`);
}

/**
 * Both layouts follow only sequence flows, so one stands in for each association from a boundary event to its handler.
 * Returns the id of each association by that of its flow.
 */
function addStandIns(moddle: BpmnModdle, process: Node, xml: string): ReadonlyMap<string, string> {
  let suffix = '-flow';
  while (xml.includes(suffix)) suffix += suffix;
  const standIns = new Map<string, string>();
  for (const scope of [process, ...contentOf(process)])
    for (const { id, sourceRef, targetRef } of scope.artifacts ?? []) {
      const isBeside = (end: Node | undefined, type: string) => end?.$parent === scope && end.$instanceOf(type);
      if (!id || !isBeside(sourceRef, 'bpmn:BoundaryEvent') || !isBeside(targetRef, 'bpmn:Activity')) continue;
      scope.get('flowElements').push(moddle.create('bpmn:SequenceFlow', { id: id + suffix, sourceRef, targetRef }) as Node);
      standIns.set(id + suffix, id);
    }
  return standIns;
}

/** Gives the edge of each such flow to its association. */
function removeStandIns(definitions: Node, standIns: ReadonlyMap<string, string>): void {
  for (const edge of partsOf(definitions)) {
    const flow = edge.bpmnElement;
    const id = standIns.get(flow?.id ?? '');
    if (flow === undefined || id === undefined) continue;
    const scope = flow.sourceRef?.$parent;
    for (const list of [scope?.get('flowElements'), flow.sourceRef?.get('outgoing'), flow.targetRef?.get('incoming')])
      list?.splice(list.indexOf(flow), 1);
    const association = scope?.artifacts?.find((one) => one.id === id);
    edge.set('bpmnElement', association);
    edge.set('id', `${id}_di`);
  }
}

/** The shapes and edges of the diagram. */
function partsOf(definitions: Node): Node[] {
  return definitions.get('diagrams')[0]?.plane?.get('planeElement') ?? [];
}

/** The library throws for some valid graphs, and leaves out parts of others. Then the result is undefined. */
async function drawnByLibrary(moddle: BpmnModdle, definitions: Node, all: readonly Node[]): Promise<Node | undefined> {
  const xml = await layoutProcess((await moddle.toXML(definitions)).xml).catch(() => undefined);
  if (xml === undefined) return undefined;
  const drawn = (await moddle.fromXML(xml)).rootElement as Node;
  const placed = partsOf(drawn).filter(({ bounds, waypoint = [] }) => {
    const points = bounds ? [bounds] : waypoint;
    return points.length > 0 && points.every(({ x, y }) => Number.isFinite(x + y));
  });
  const ids = new Set(placed.map(({ bpmnElement }) => bpmnElement?.id));
  const isMissing = (one: Node) => (one.$instanceOf('bpmn:FlowNode') || one.$instanceOf('bpmn:SequenceFlow')) && !ids.has(one.id);
  return all.some(isMissing) ? undefined : drawn;
}

function withPlainDiagram(moddle: BpmnModdle, definitions: Node, process: Node): Node {
  const { shapes, edges } = drawPlainly(process);
  const part = (type: string, bpmnElement: FlowElement, more: object) =>
    moddle.create(type, { id: `${(bpmnElement as Node).id}_di`, bpmnElement, ...more });
  const planeElement = [
    ...shapes.map(([node, bounds]) =>
      part('bpmndi:BPMNShape', node, {
        bounds: moddle.create('dc:Bounds', bounds),
        ...(node.$instanceOf('bpmn:SubProcess') && { isExpanded: true }),
        ...(node.$instanceOf('bpmn:ExclusiveGateway') && { isMarkerVisible: true }),
      }),
    ),
    ...edges.map(([flow, points]) => part('bpmndi:BPMNEdge', flow, { waypoint: points.map((point) => moddle.create('dc:Point', point)) })),
  ];
  const plane = moddle.create('bpmndi:BPMNPlane', { id: `BPMNPlane_${process.id}`, bpmnElement: process, planeElement });
  definitions.set('diagrams', [moddle.create('bpmndi:BPMNDiagram', { id: `BPMNDiagram_${process.id}`, plane })]);
  return definitions;
}

function contentOf(scope: Node): Node[] {
  return (scope.flowElements ?? []).flatMap((one) => [one, ...contentOf(one)]);
}

/** The library follows `incoming` and `outgoing`, which BPMN lets a file leave out. */
function linkFlows(all: readonly Node[]): void {
  for (const flow of all) {
    for (const list of [flow.sourceRef?.get('outgoing'), flow.targetRef?.get('incoming')])
      if (list && !list.includes(flow)) list.push(flow);
  }
}

/** Viewers put a label below its shape, or in the middle of its flow. For these three kinds, a flow runs through that place. */
function labelBounds({ bpmnElement: element, bounds, waypoint }: Node): Node['bounds'] {
  if (!element?.name) return undefined;
  const { width, lineHeight, charactersPerLine, gap } = LABEL;
  const height = lineHeight * Math.ceil(element.name.length / charactersPerLine);
  const textWidth = Math.min(width, (element.name.length * width) / charactersPerLine);
  const centeredAt = (x: number, y: number) => ({ x: Math.round(x - width / 2), y: Math.round(y), width, height });
  if (bounds && element.$instanceOf('bpmn:Gateway')) return centeredAt(bounds.x + bounds.width / 2, bounds.y - height - gap);
  if (bounds && element.$instanceOf('bpmn:BoundaryEvent'))
    return centeredAt(bounds.x + bounds.width / 2 + gap + textWidth / 2, bounds.y + bounds.height + lineHeight + gap);
  const [from, bend, next] = waypoint ?? [];
  if (!from || !bend) return undefined;
  if (from.y === bend.y) return centeredAt((from.x + bend.x) / 2, from.y - height - gap);
  return centeredAt(from.x + (next && next.x < from.x ? -1 : 1) * (gap + textWidth / 2), bend.y - height - gap);
}
