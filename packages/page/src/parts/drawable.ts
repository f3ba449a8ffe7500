/** The BPMN file of a process definition, with a diagram: its own, or one that is laid out here. */
import { diagramOf, search } from '../api.ts';
import { BPMN, FLOW_ELEMENT } from '../elements.ts';

const DI = 'http://www.omg.org/spec/BPMN/20100524/DI';

export interface Drawable {
  readonly xml: string;
  /** Which diagram of the file shows the process. Undefined: the first. */
  readonly diagramId?: string | undefined;
}

/** The ids of what has a shape or an edge. */
function drawnIn(part: Document | Element): ReadonlySet<string> {
  const drawn = ['BPMNShape', 'BPMNEdge'].flatMap((name) => [...part.getElementsByTagNameNS(DI, name)]);
  return new Set(drawn.map((one) => (one.getAttribute('bpmnElement') ?? '').replace(/^.*:/, '')));
}

function contentOf(scope: Element): Element[] {
  return [...scope.children].filter(({ localName }) => localName === 'sequenceFlow' || FLOW_ELEMENT.test(localName));
}

/** Whether all elements of a scope are drawn. A collapsed sub-process may have no drawing of its content at all, which is fine. */
function isWhole(scope: Element, drawn: ReadonlySet<string>): boolean {
  return contentOf(scope).every(
    (one) => drawn.has(one.id) && (isWhole(one, drawn) || !contentOf(one).some((inner) => drawn.has(inner.id))),
  );
}

async function processIn(file: Document, processDefinitionKey: string): Promise<Element | undefined> {
  const processes = [...file.getElementsByTagNameNS(BPMN, 'process')];
  if (processes.length === 1) return processes[0];
  const { items } = await search('processDefinitions', { filter: { processDefinitionKey } });
  return processes.find(({ id }) => id === items[0]?.processDefinitionId) ?? processes[0];
}

/**
 * Returns the file to draw. If its diagram lacks elements that the engine runs, it is replaced by an automatic layout. Rejects if the
 * process has no diagram and is too large to lay out.
 */
export async function drawableOf(processDefinitionKey: string): Promise<Drawable> {
  const xml = await diagramOf(processDefinitionKey);
  const file = new DOMParser().parseFromString(xml, 'text/xml');
  const process = await processIn(file, processDefinitionKey);
  if (process === undefined) return { xml };
  const diagram = [...file.getElementsByTagNameNS(DI, 'BPMNDiagram')].find((one) => {
    const drawn = drawnIn(one);
    return contentOf(process).some(({ id }) => drawn.has(id));
  });
  const own = diagram && { xml, diagramId: diagram.id || undefined };
  if (own !== undefined && isWhole(process, drawnIn(file))) return own;
  try {
    const { layOut } = await import('@millrace/bpmn/layout');
    return { xml: await layOut(xml, { processId: process.id }) };
  } catch (error) {
    if (own === undefined) throw error;
    return own;
  }
}
