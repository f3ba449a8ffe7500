/** Finds the labels of the sequence flows that an instance took, such as "yes" after the gateway "In stock?", for `millrace show`. */
import type { Client, ProcessInstance } from '@millrace/client';
import { attribute, type XmlElement } from '../../core/model/xml/xml-element.ts';
import { readXml } from '../../core/model/xml/xml-reader.ts';
import { isProblem } from '../../core/protocol/problem.ts';
import { firstPage, ownItems } from './first-page.ts';

/** Most sequence flows that are read. */
const FLOWS_MAX = 10_000;

/** Returns the names of the sequence flows that were taken, by the id of the element where they begin. */
export async function takenPaths(
  client: Client,
  { processInstanceKey, processDefinitionKey }: ProcessInstance,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const flows = await ownItems(firstPage(client.sequenceFlows.search({ filter: { processInstanceKey }, pageSize: FLOWS_MAX })));
  const taken = new Set(flows.map(({ sequenceFlowId }) => sequenceFlowId));
  const paths = new Map<string, string[]>();
  if (taken.size === 0) return paths;
  const diagram = readXml(Buffer.from(await client.processDefinitions.xml(processDefinitionKey)));
  if (isProblem(diagram)) return paths;
  for (const element of elementsOf(diagram)) {
    const name = attribute(element, 'name');
    if (name === '' || !taken.has(attribute(element, 'id'))) continue;
    const source = attribute(element, 'sourceRef');
    paths.set(source, [...(paths.get(source) ?? []), name]);
  }
  return paths;
}

function* elementsOf({ children }: XmlElement): Iterable<XmlElement> {
  for (const child of children) {
    yield child;
    yield* elementsOf(child);
  }
}
