/** Names and types of the elements of a process, read from its diagram. */
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { Comparable } from '../../../broker/src/summaries/equal-elements.ts';
import type { Query } from './address.ts';
import { diagramOf, type Item, search } from './api.ts';
import { useAnswer } from './use-answer.ts';
import { t } from './words.ts';

export interface Element extends Comparable {
  readonly id: string;
  /** The name in the diagram. An element without one gets its id, or a generic word such as "Gateway". */
  readonly name: string;
  /** The BPMN type without its prefix: `serviceTask`. */
  readonly type: string;
  /** Whether it is an intermediate timer event. */
  readonly isTimer: boolean;
  /** Where its sequence flows lead. */
  readonly nextIds: readonly string[];
}

export type Elements = ReadonlyMap<string, Element>;

export const BPMN = 'http://www.omg.org/spec/BPMN/20100524/MODEL';
export const FLOW_ELEMENT = /task$|event$|gateway$|subprocess$|activity$|transaction$/i;
const CATCHING = /^(startEvent|boundaryEvent|intermediateCatchEvent|receiveTask)$/;
const NONE: Elements = new Map();

const known = signal<ReadonlyMap<string, Elements>>(new Map());

/** The ids that modelers make, such as `Activity_0x8kq1z`. */
const GENERATED_ID = /^[A-Z][A-Za-z]+_[0-9a-z]{1,7}$/;

/**
 * The label of an element without a name: its id if that may tell a reader something, and otherwise a generic word. `type` may be spelled
 * `startEvent` or `START_EVENT`.
 */
function unnamed(type: string, id: string): string {
  const kind = type.toLowerCase().replaceAll('_', '');
  if (kind === 'startevent') return t('Start event');
  if (kind === 'endevent' && /(^|-)end(-\d+)?$/.test(id)) return t('End event');
  if (kind.endsWith('gateway')) return t('Gateway');
  if (!GENERATED_ID.test(id)) return id;
  return t(kind === 'endevent' ? 'End event' : kind.endsWith('event') ? 'Event' : 'Activity');
}

/** The message or signal that a catching element waits for, if any. `byId` has all BPMN elements of the file. */
function awaitedBy(element: globalThis.Element, byId: ReadonlyMap<string | null, globalThis.Element>): Comparable['awaited'] {
  if (!CATCHING.test(element.localName)) return undefined;
  for (const kind of ['message', 'signal'] as const) {
    const reference = [element, ...element.children].map((node) => node.getAttribute(`${kind}Ref`)).find(Boolean);
    if (reference)
      return { kind, name: (byId.get(reference.replace(/^.*:/, ''))?.getAttribute('name') ?? '').trim().replace(/^=\s+/, '=') };
  }
  return undefined;
}

function elementsOf(xml: string): Elements {
  const nodes = [...new DOMParser().parseFromString(xml, 'text/xml').getElementsByTagNameNS(BPMN, '*')];
  const byId = new Map(nodes.map((node) => [node.getAttribute('id'), node]));
  const flows = Map.groupBy(
    nodes.filter(({ localName }) => localName === 'sequenceFlow'),
    (flow) => flow.getAttribute('sourceRef'),
  );
  const found = nodes
    .filter(({ localName }) => FLOW_ELEMENT.test(localName))
    .map((element): [string, Element] => {
      const id = element.getAttribute('id') ?? '';
      const isTimer =
        element.localName === 'intermediateCatchEvent' && element.getElementsByTagNameNS(BPMN, 'timerEventDefinition').length > 0;
      const name = element.getAttribute('name')?.replace(/\s+/g, ' ').trim() || unnamed(element.localName, id);
      const nextIds = (flows.get(id) ?? []).map((flow) => flow.getAttribute('targetRef') ?? '');
      return [id, { id, name, type: element.localName, isTimer, nextIds, awaited: awaitedBy(element, byId) }];
    });
  return new Map(found);
}

/** Returns the elements of process definitions, by the key of the definition. Definitions that are still loading are missing. */
export function useElements(processDefinitionKeys: readonly string[]): ReadonlyMap<string, Elements> {
  const wanted = [...new Set(processDefinitionKeys)].sort().join(' ');
  useEffect(() => {
    for (const key of wanted.split(' ').filter((one) => one !== '' && !known.value.has(one)))
      void diagramOf(key)
        .then(elementsOf)
        // An element without a known name is shown by its id.
        .catch(() => NONE)
        .then((elements) => (known.value = new Map([...known.value, [key, elements]])));
  }, [wanted]);
  return known.value;
}

/** Returns the elements of the process and version that a URL names, by default of the latest version. */
export function useElementsOfFilter({ process, tenant, version }: Query): Elements | undefined {
  const { value: key } = useAnswer(JSON.stringify([process, tenant, version]), async () => {
    if (process === undefined) return undefined;
    const ofVersion = version === undefined ? { isLatestVersion: true } : { version: Number(version) };
    const { items } = await search('processDefinitions', { filter: { processDefinitionId: process, tenantId: tenant, ...ofVersion } });
    return items[0]?.processDefinitionKey;
  });
  return useElements(key === undefined ? [] : [key]).get(key ?? '');
}

/** Returns the name of an element instance. */
export function titleOfElement({
  elementName,
  elementId,
  type,
}: Pick<Item<'elementInstances'>, 'elementName' | 'elementId' | 'type'>): string {
  return elementName === elementId ? unnamed(type, elementId) : elementName;
}

/** Returns the name of an element; its id until the diagram is loaded. */
export function nameOf(elements: ReadonlyMap<string, Elements>, processDefinitionKey: string, elementId: string): string {
  return elements.get(processDefinitionKey)?.get(elementId)?.name ?? elementId;
}
