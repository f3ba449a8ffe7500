/** A job that has moved names its deployed files as a job that was created at the target does. */
import { expect, test } from 'vitest';
import { between, extended, file, tag } from '../../../model/testing/bpmn-xml.ts';
import { MovingFleet } from '../../testing/moving-fleet.suite.ts';

const link = (linkName: string) => tag('zeebe:linkedResource', { resourceId: 'r', resourceType: 'RPA', linkName });
const links = tag('zeebe:linkedResources', {}, link('one'), link('two'));

test.each([
  ['linked files', 'bpmn:serviceTask', [tag('zeebe:taskDefinition', { type: 'work' }), links]],
  ['a deployed form', 'bpmn:userTask', [tag('zeebe:formDefinition', { formId: 'r' })]],
  ["a form key of the model's own", 'bpmn:userTask', [tag('zeebe:formDefinition', { formKey: '123' })]],
])('%s', (_name, type, extensions) => {
  const model = file(between('work', tag(type, { id: 'work' }, extended(...extensions))));
  const fleet = new MovingFleet([1, 1], [{ name: 'r.rpa', text: '{"id":"r"}' }, { name: 'r.form', text: '{"id":"r"}' }, model]);
  const root = fleet.create('process');
  fleet.submit(1, 'PROCESS_INSTANCE_CREATION', 'CREATE', { bpmnProcessId: 'process' });
  expect(fleet.move(root, { clusterId: 1 })).toMatchObject({ obstacle: 'NONE' });
  const [created = {}, moved] = fleet.keysIn('jobs').map((key) => {
    const failed = fleet.to(key, 'JOB', 'FAIL', { retries: 2 });
    return failed?.valueType === 'JOB' ? failed.value.customHeaders : undefined;
  });
  expect(Object.keys(created)).toHaveLength(1);
  expect(moved).toMatchObject(created);
});
