/** Gives a BPMN model a diagram. */
import { BpmnModdle } from 'bpmn-moddle';
import { type Element, moved, type Part } from './drawing/drawing.ts';
import { drawScope } from './drawing/scope.ts';

/** The options of `layOut`. */
export interface LayoutOptions {
  /** The process to draw, if the file has several. Default: the first. */
  readonly processId?: string;
}

/** Elements of one process, without sequence flows. The time of the layout grows with the square of their number. */
const ELEMENTS_MAX = 1_000;

/** Where the diagram begins. A modeler has its palette left of it. */
const ORIGIN = { x: 160, y: 80 };

/** An object of bpmn-moddle, with the members that are used here. */
interface Node extends Element {
  readonly id: string;
  readonly flowElements?: readonly Node[];
  readonly sourceRef?: Node;
  readonly targetRef?: Node;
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
  const all = contentOf(process);
  const count = all.filter((one) => !one.$instanceOf('bpmn:SequenceFlow')).length;
  if (count > ELEMENTS_MAX)
    throw new RangeError(
      `Expected at most ${ELEMENTS_MAX} elements to lay out, but '${process.id}' has ${count}. Split it with call activities`,
    );
  linkFlows(all);
  definitions.set('rootElements', [process, ...roots.filter((root) => root !== process)]);
  const planeElement = moved(drawScope(process)?.parts ?? [], ORIGIN).map((part) => diagramElement(moddle, part));
  const plane = moddle.create('bpmndi:BPMNPlane', { id: `BPMNPlane_${process.id}`, bpmnElement: process, planeElement });
  definitions.set('diagrams', [moddle.create('bpmndi:BPMNDiagram', { id: `BPMNDiagram_${process.id}`, plane })]);
  // The writer leaves these two as they are, and a parser would read them as spaces in an attribute.
  return (await moddle.toXML(definitions, { format: true })).xml.replace(/[\t\r]/g, (character) => `&#${character.charCodeAt(0)};`);
}

function diagramElement(moddle: BpmnModdle, { element, bounds, points = [], label }: Part): unknown {
  const common = {
    id: `${(element as Node).id}_di`,
    bpmnElement: element,
    ...(label && { label: moddle.create('bpmndi:BPMNLabel', { bounds: moddle.create('dc:Bounds', label) }) }),
  };
  if (bounds === undefined)
    return moddle.create('bpmndi:BPMNEdge', { ...common, waypoint: points.map((point) => moddle.create('dc:Point', point)) });
  return moddle.create('bpmndi:BPMNShape', {
    ...common,
    bounds: moddle.create('dc:Bounds', bounds),
    ...(element.$instanceOf('bpmn:SubProcess') && { isExpanded: true }),
    ...(element.$instanceOf('bpmn:ExclusiveGateway') && { isMarkerVisible: true }),
  });
}

function contentOf(scope: Node): Node[] {
  return (scope.flowElements ?? []).flatMap((one) => [one, ...contentOf(one)]);
}

/** Modelers follow `incoming` and `outgoing`, which BPMN lets a file leave out. */
function linkFlows(all: readonly Node[]): void {
  for (const flow of all) {
    for (const list of [flow.sourceRef?.get('outgoing'), flow.targetRef?.get('incoming')])
      if (list && !list.includes(flow)) list.push(flow);
  }
}
