/** Projects what is deployed, and evaluated decisions. */

import { attribute, BPMN, bpmnChildren, extension, type XmlElement } from '../../../../core/model/xml/xml-element.ts';
import { decodeStoredXml } from '../../../../core/model/xml/xml-encoding.ts';
import { readXml } from '../../../../core/model/xml/xml-reader.ts';
import { isProblem } from '../../../../core/protocol/problem.ts';
import { collections } from '../collections.ts';
import { comparedForms } from '../json-value.ts';
import { PARTS_MAX, partKey } from '../part-keys.ts';
import { change, put } from '../statements.ts';
import { placeOf } from './jobs.ts';
import type { Project, Projection } from './projection.ts';
import { keyOrNull, type Tables, textOrNull } from './tables.ts';

const KEY = ['key'];

/** What a file record has of its file. */
interface FileValue {
  readonly resourceName: string;
  readonly resource: Uint8Array;
  readonly tenantId: string;
}

function writeFile(tables: Tables, key: number, { resourceName, resource, tenantId }: FileValue): void {
  tables.add(put('file', KEY, { key, name: resourceName, content: resource, tenant: tenantId }));
  tables.addChecksum('file', 'content', key, resource);
}

const STATES = collections.processDefinitions.state.enumValues;

export const processes: Projection<'PROCESS'> = {
  CREATED(tables, { key, value, timestampMs }) {
    const process = readProcess(value.resource, value.bpmnProcessId);
    const starts = process === undefined ? [] : bpmnChildren(process, 'startEvent');
    const definition = {
      key,
      process: value.bpmnProcessId,
      name: textOrNull(process === undefined ? '' : attribute(process, 'name')),
      version: value.version,
      version_tag: textOrNull(value.versionTag),
      state: STATES.indexOf('ACTIVE'),
      has_start_form: starts.some((start) => extension(start, 'formDefinition') !== undefined) ? 1 : 0,
      deployed: timestampMs,
      tenant: value.tenantId,
    };
    tables.add(put('definition', KEY, definition));
    writeFile(tables, key, value);
    if (process !== undefined)
      for (const [element, name] of namesOf(process))
        tables.add(put('element_name', ['definition', 'element'], { definition: key, element, name }));
  },
  DELETING: stateChanged('DRAINING'),
  DELETED: stateChanged('DELETED'),
};

function stateChanged(state: (typeof STATES)[number]): Project<'PROCESS'> {
  return (tables, { key }) => tables.add(change('UPDATE definition SET state = ? WHERE key = ?', [STATES.indexOf(state), key]));
}

function readProcess(resource: Uint8Array, processId: string): XmlElement | undefined {
  const definitions = readXml(decodeStoredXml(resource));
  if (isProblem(definitions)) return undefined;
  return bpmnChildren(definitions, 'process').find((process) => attribute(process, 'id') === processId);
}

/** Names of all elements below one, by id. */
function* namesOf(element: XmlElement): Iterable<readonly [id: string, name: string]> {
  for (const child of element.children) {
    if (child.namespace !== BPMN) continue;
    const name = attribute(child, 'name');
    if (name !== '') yield [attribute(child, 'id'), name];
    yield* namesOf(child);
  }
}

export const decisions: Projection<'DECISION'> = {
  CREATED(tables, { key, value }) {
    const { decisionId: decision, decisionName: name, version, decisionRequirementsKey: requirements, tenantId: tenant } = value;
    tables.add(put('decision', KEY, { key, decision, name, version, requirements, tenant }));
  },
  DELETED: (tables, { key }) => tables.add(change('DELETE FROM decision WHERE key = ?', [key])),
};

export const decisionRequirements: Projection<'DECISION_REQUIREMENTS'> = {
  CREATED(tables, { key, value }) {
    const { decisionRequirementsId: requirements, decisionRequirementsName: name, decisionRequirementsVersion: version } = value;
    tables.add(put('requirements', KEY, { key, requirements, name, version, tenant: value.tenantId }));
    writeFile(tables, key, value);
  },
  DELETED: (tables, { key }) => tables.add(change('DELETE FROM requirements WHERE key = ?', [key])),
};

export const forms: Projection<'FORM'> = {
  CREATED(tables, { key, value }) {
    const { formId: form, version, versionTag, tenantId: tenant } = value;
    tables.add(put('form', KEY, { key, form, version, version_tag: textOrNull(versionTag), tenant }));
    writeFile(tables, key, value);
  },
  DELETED(tables, { key }) {
    const keep = 'INSERT INTO deleted_form SELECT key, form, version, tenant FROM form WHERE key = ? ON CONFLICT DO NOTHING';
    tables.add(change(keep, [key]));
    tables.add(change('DELETE FROM form WHERE key = ?', [key]));
  },
};

export const resources: Projection<'RESOURCE'> = {
  CREATED(tables, { key, value }) {
    const { resourceId: resource, version, versionTag, tenantId: tenant } = value;
    tables.add(put('resource', KEY, { key, resource, version, version_tag: textOrNull(versionTag), tenant }));
    writeFile(tables, key, value);
  },
  DELETED: (tables, { key }) => tables.add(change('DELETE FROM resource WHERE key = ?', [key])),
};

const { decisionDefinitionType, state: evaluationState } = collections.decisionInstances;

export const evaluations: Projection<'DECISION_EVALUATION'> = { EVALUATED: evaluated, FAILED: evaluated };

function evaluated(
  ...[tables, { key, value, intent, position, timestampMs }]: Parameters<Exclude<Projection<'DECISION_EVALUATION'>['EVALUATED'], undefined>>
): void {
  for (const [index, decision] of value.evaluatedDecisions.slice(0, PARTS_MAX).entries()) {
    const hasFailed = intent === 'FAILED' && decision.decisionId === value.failedDecisionId;
    const rowKey = partKey(position, index);
    tables.evaluations.create(rowKey, {
      key: rowKey,
      ...placeOf(value),
      evaluation: key,
      place: index + 1,
      decision: decision.decisionKey,
      decision_id: decision.decisionId,
      name: decision.decisionName,
      version: decision.decisionVersion,
      type: decisionDefinitionType.enumValues.indexOf(decision.decisionType),
      requirements: keyOrNull(value.decisionRequirementsKey),
      root_decision: value.decisionKey,
      state: evaluationState.enumValues.indexOf(hasFailed ? 'FAILED' : 'EVALUATED'),
      evaluated: timestampMs,
      failure: hasFailed ? value.evaluationFailureMessage : null,
      result: decision.decisionOutput,
      ...comparedForms(decision.decisionOutput),
      inputs: JSON.stringify(decision.evaluatedInputs),
      rules: JSON.stringify(decision.matchedRules),
      tenant: value.tenantId,
    });
  }
}
