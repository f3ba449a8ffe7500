/** Small BPMN files for the tests of the history. */

/** A file with one process whose steps follow each other. Each step begins with its tag and its id. */
export function straight(id: string, steps: readonly string[], { start = '', extensions = '' } = {}): string {
  return `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="t">
    <message id="paid" name="paid"><extensionElements><zeebe:subscription correlationKey="=&quot;k&quot;"/></extensionElements></message>
    <process id="${id}" isExecutable="true"><extensionElements>${extensions}</extensionElements>${chain(`${id}-start`, steps, start)}</process>
  </definitions>`;
}

function chain(startId: string, steps: readonly string[], start = ''): string {
  const ids = [startId, ...steps.map((one) => /id="([^"]+)"/.exec(one)?.[1])];
  const flows = steps.map(
    (_, index) => `<sequenceFlow id="to-${ids[index + 1]}" sourceRef="${ids[index]}" targetRef="${ids[index + 1]}"/>`,
  );
  return [step('startEvent', startId, start), ...steps, ...flows].join('');
}

function step(tag: string, id: string, extensions: string, more = ''): string {
  return `<${tag} id="${id}"${more}><extensionElements>${extensions}</extensionElements></${tag}>`;
}

export const serviceTask = (id: string): string => step('serviceTask', id, '<zeebe:taskDefinition type="work"/>');
export const userTask = (id: string, extensions = ''): string => step('userTask', id, `<zeebe:userTask/>${extensions}`);
export const receiveTask = (id: string): string => step('receiveTask', id, '', ' messageRef="paid"');
export const call = (id: string, processId: string): string => step('callActivity', id, `<zeebe:calledElement processId="${processId}"/>`);
export const subProcess = (id: string, steps: readonly string[]): string =>
  `<subProcess id="${id}">${chain(`${id}-start`, steps)}</subProcess>`;
