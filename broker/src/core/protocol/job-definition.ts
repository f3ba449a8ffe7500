/** The process that is generated for a job type. An enqueued job is an instance of it. */
import { JOB_TYPE_LENGTH_MAX } from './gen/bounds.ts';

/** Only generated definitions may have this version tag. */
export const JOB_VERSION_TAG = 'millrace:job';

/** The id of the only task. */
export const JOB_TASK_ID = 'job';

/** The variable of the instance that holds what the handler returned. Absent for an empty result. */
export const RESULT_VARIABLE = 'millrace:result';

/** Attempts of a job whose options name none. */
export const ATTEMPTS_DEFAULT = 20;

/** Whether a process definition was generated for a job type. */
export function isJobDefinition({ versionTag }: { readonly versionTag: string | null }): boolean {
  return versionTag === JOB_VERSION_TAG;
}

/** Why jobs of this type cannot be enqueued; undefined if they can. */
export function jobTypeProblem(type: string): string | undefined {
  if (type.length === 0 || type.length > JOB_TYPE_LENGTH_MAX)
    return `Expected a job type of 1 to ${JOB_TYPE_LENGTH_MAX} characters, but it has ${type.length}`;
  // A model would read these as an expression, or could not hold them.
  if (!/^[=\s]|\s$|[\p{Cc}\p{Surrogate}\uFFFE\uFFFF]/u.test(type)) return undefined;
  return `Expected a job type without control characters, spaces at its ends, or '=' at its start, but it is ${JSON.stringify(type)}`;
}

/** The id of the process of a job type. Other characters than ASCII letters, digits, '.', '-' and '_' are escaped as in SQL/XML: `_x003A_`. */
export function jobProcessId(type: string): string {
  return `job.${type.replace(/[^\w.-]|_(?=x[\dA-F]{4})/g, (unit) => `_x${unit.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}_`)}`;
}

/** The reverse of {@link jobProcessId}. */
export function jobTypeOfProcess(processId: string): string {
  return processId.slice('job.'.length).replace(/_x([\dA-F]{4})_/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
}

/**
 * A sequence is a named series of enqueued jobs that run one after another. They share one business id: this prefix and the name. The
 * prefix is also their `idScope`, within which business ids are unique, so a sequence can span job types.
 */
export const SEQUENCE_PREFIX = 'millrace:sequence:';

/** Decodes a business id into the job's own id or the name of its sequence. At least one of the two is empty. */
export function namesOfRun(businessId: string): { readonly id: string; readonly sequence: string } {
  return businessId.startsWith(SEQUENCE_PREFIX)
    ? { id: '', sequence: businessId.slice(SEQUENCE_PREFIX.length) }
    : { id: businessId, sequence: '' };
}

/** The file of the definition. Deployments compare its bytes, so it never changes. */
export function jobResource(type: string): { readonly resourceName: string; readonly resource: Uint8Array } {
  const id = jobProcessId(type);
  const name = type.replace(/[^ -~]|[&<>"]/gu, (character) => `&#${character.codePointAt(0)};`);
  const xml = `<?xml version="1.0" encoding="UTF-8"?>
<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"
  xmlns:bpmndi="http://www.omg.org/spec/BPMN/20100524/DI" xmlns:dc="http://www.omg.org/spec/DD/20100524/DC"
  xmlns:di="http://www.omg.org/spec/DD/20100524/DI" id="definitions" targetNamespace="urn:millrace:jobs">
  <process id="${id}" name="${name}" isExecutable="true">
    <extensionElements><zeebe:versionTag value="${JOB_VERSION_TAG}" /></extensionElements>
    <startEvent id="start" />
    <sequenceFlow id="flow" sourceRef="start" targetRef="${JOB_TASK_ID}" />
    <serviceTask id="${JOB_TASK_ID}" name="${name}">
      <extensionElements><zeebe:taskDefinition type="${name}" retries="${ATTEMPTS_DEFAULT}" /></extensionElements>
    </serviceTask>
  </process>
  <bpmndi:BPMNDiagram id="diagram">
    <bpmndi:BPMNPlane id="plane" bpmnElement="${id}">
      <bpmndi:BPMNShape id="start_di" bpmnElement="start"><dc:Bounds x="20" y="42" width="36" height="36" /></bpmndi:BPMNShape>
      <bpmndi:BPMNShape id="job_di" bpmnElement="${JOB_TASK_ID}"><dc:Bounds x="110" y="20" width="160" height="80" /></bpmndi:BPMNShape>
      <bpmndi:BPMNEdge id="flow_di" bpmnElement="flow"><di:waypoint x="56" y="60" /><di:waypoint x="110" y="60" /></bpmndi:BPMNEdge>
    </bpmndi:BPMNPlane>
  </bpmndi:BPMNDiagram>
</definitions>
`;
  return { resourceName: `${id}.bpmn`, resource: Uint8Array.from(xml, (character) => character.charCodeAt(0)) };
}

/**
 * The scope (`idScope`) of the reservation for a job that has both a sequence and an id: within its sequence, such a job is identified by
 * its process and its id.
 */
export function scopeInSequence(processId: string, id: string): string {
  return `${processId}\n${id}`;
}

/** The variable in which the SDKs carry the context of a trace. */
export const TRACE_VARIABLE = '_trace';
