/** The process that `millrace bench capacity` runs in place of the user's: one with as many elements of each kind. */

export const PROCESS_ID = 'millrace-capacity';
export const JOB_TYPE = 'millrace-capacity';
const CALLED_ID = `${PROCESS_ID}-called`;

/** What one instance consists of. */
export interface Workload {
  /** Jobs, one after the other. Those of loops and of called processes count. */
  readonly tasks: number;
  /** Size of the variables that it starts with, in bytes of JSON. */
  readonly variableBytes: number;
  /** Size of the variables that each job returns, in bytes of JSON. */
  readonly resultBytes: number;
  /** Called processes. Each gets a copy of the variables. */
  readonly calls: number;
  /** Messages that it waits for. */
  readonly messages: number;
  /** Elements that need no command: gateways, scripts and events other than its start and end. */
  readonly elements: number;
}

export type WorkloadOptions = { readonly [Name in keyof Workload]?: number | undefined };

/** Fills in the defaults: one task, and 500 bytes of variables and of each result. A count such as an average of 2.5 is rounded up. */
export function workloadOf(options: WorkloadOptions): Workload {
  const { tasks = 1, variableBytes = 500, resultBytes = variableBytes, calls = 0, messages = 0, elements = 0 } = options;
  const { ceil } = Math;
  return { tasks: ceil(tasks), variableBytes, resultBytes, calls: ceil(calls), messages: ceil(messages), elements: ceil(elements) };
}

/** The id of the task behind which the instance waits for its messages. */
export function lastTaskOf({ tasks }: Workload): string {
  return `task-${tasks}`;
}

/** The names of the messages. Their correlation key is the variable `id`. */
export function messagesOf({ messages }: Workload): readonly string[] {
  return idsOf('message', messages);
}

/** One variable of about this size. It is a list of small objects, because one long text costs less to parse and to store. */
export function documentOf(name: string, bytes: number): Record<string, unknown> {
  const items: object[] = [];
  for (let size = JSON.stringify({ [name]: [] }).length; ;) {
    const item = { line: items.length, state: 'open', text: `item ${items.length * 7_919} of a list of test data` };
    const itemBytes = JSON.stringify(item).length + 1;
    if (size + itemBytes / 2 > bytes) return { [name]: items };
    size += itemBytes;
    items.push(item);
  }
}

/** A BPMN file with the process, and with the one that it calls. */
export function modelOf(workload: Workload): Uint8Array {
  const extended = (tag: string, extension: string) => (id: string) =>
    [id, `<bpmn:${tag} id="${id}"><bpmn:extensionElements>${extension}</bpmn:extensionElements></bpmn:${tag}>`] as const;
  const steps = [
    ...idsOf('script', workload.elements).map(extended('scriptTask', '<zeebe:script expression="=id" resultVariable="copy" />')),
    ...idsOf('call', workload.calls).map(
      extended('callActivity', `<zeebe:calledElement processId="${CALLED_ID}" propagateAllChildVariables="false" />`),
    ),
    ...idsOf('task', workload.tasks).map(extended('serviceTask', `<zeebe:taskDefinition type="${JOB_TYPE}" />`)),
    ...messagesOf(workload).map((name) => {
      const definition = `<bpmn:messageEventDefinition messageRef="${name}" />`;
      return [`${name}-wait`, `<bpmn:intermediateCatchEvent id="${name}-wait">${definition}</bpmn:intermediateCatchEvent>`] as const;
    }),
  ];
  const messages = messagesOf(workload).map(
    (name) =>
      `<bpmn:message id="${name}" name="${name}"><bpmn:extensionElements><zeebe:subscription correlationKey="=id" /></bpmn:extensionElements></bpmn:message>`,
  );
  return Buffer.from(
    `<bpmn:definitions xmlns:bpmn="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="definitions" targetNamespace="https://millrace.example">${processOf(PROCESS_ID, steps)}${processOf(CALLED_ID, [])}${messages.join('')}</bpmn:definitions>`,
  );
}

/** `steps`: the id and the XML of each element, in their order. */
function processOf(id: string, steps: readonly (readonly [string, string])[]): string {
  const ids = [`${id}-start`, ...steps.map(([step]) => step), `${id}-end`];
  const flows = ids.slice(1).map((to, index) => `<bpmn:sequenceFlow id="to-${to}" sourceRef="${ids[index]}" targetRef="${to}" />`);
  const elements = steps.map(([, xml]) => xml).join('');
  return `<bpmn:process id="${id}" isExecutable="true"><bpmn:startEvent id="${id}-start" />${elements}<bpmn:endEvent id="${id}-end" />${flows.join('')}</bpmn:process>`;
}

function idsOf(kind: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${kind}-${index + 1}`);
}
