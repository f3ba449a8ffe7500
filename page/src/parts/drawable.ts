/** The BPMN file of a process definition, with a diagram: its own, or one that is laid out here. */
import { diagramOf, search } from '../api.ts';

/** Returns XML that the viewer can draw. Rejects when the process is too large to lay out. */
export async function drawableXmlOf(processDefinitionKey: string): Promise<string> {
  const xml = await diagramOf(processDefinitionKey);
  if (/<([\w.-]+:)?BPMNShape[\s>]/.test(xml)) return xml;
  // A file may hold several processes.
  const [{ layOut }, { items }] = await Promise.all([
    import('@millrace/bpmn/layout'),
    search('processDefinitions', { filter: { processDefinitionKey } }),
  ]);
  const processId = items[0]?.processDefinitionId;
  return layOut(xml, processId === undefined ? {} : { processId });
}
