/** Warns about Camunda's connectors that no worker of Millrace serves: an instance would wait for them for ever. */
import { about, type ModelProblem } from './problem.ts';
import { attribute, type XmlElement, ZEEBE } from './xml/xml-element.ts';

/**
 * Job types of connectors, such as `io.camunda:slack:1` or `io.camunda.agenticai:aiagent:1`. Types of `io.camunda.zeebe` are excluded,
 * because they belong to the engine.
 */
const CONNECTOR_TYPE = /^io\.camunda(?!\.zeebe:)[\w.-]*:/;
/** The connector types that `millrace worker --http` and @millrace/agent serve. */
const SERVED: ReadonlySet<string> = new Set([
  'io.camunda:http-json:1',
  'io.camunda.agenticai:aiagent-job-worker:1',
  'io.camunda.agenticai:aiagent:subprocess:2',
]);
/** Longest type in a message, in UTF-16 units. */
const TYPE_CHARACTERS_MAX = 200;

/** The warning about a job type or an inbound connector, if the element is one. */
export function connectorWarnings(element: XmlElement): readonly ModelProblem[] {
  if (element.namespace !== ZEEBE) return [];
  if (element.name === 'property' && attribute(element, 'name') === 'inbound.type') {
    const type = attribute(element, 'value').slice(0, TYPE_CHARACTERS_MAX);
    const remedy = 'a program of yours has to publish the message or start the instance';
    return [about(element, `'${type}' is an inbound connector, and Millrace runs none: ${remedy}`)];
  }
  const type = element.name === 'taskDefinition' ? attribute(element, 'type').slice(0, TYPE_CHARACTERS_MAX) : '';
  if (!CONNECTOR_TYPE.test(type) || SERVED.has(type)) return [];
  const remedy = "its jobs wait until you run a worker for this type. 'millrace worker --http' serves HTTP tasks";
  return [about(element, `'${type}' is a connector that no worker of Millrace serves: ${remedy}`)];
}
