/** Tests mapping instructions that name the process itself. */
import { expect, test } from 'vitest';
import { between, definitions, file, serviceTask, tag } from '../../../model/testing/bpmn-xml.ts';
import { valueTypes } from '../../../protocol/value-types.ts';
import { OnePartition } from '../../testing/one-partition.suite.ts';

test.each([
  ['process>next work>work', 'NULL_VAL'],
  ['work>work', 'NULL_VAL'],
  ['process>next process>next work>work', 'INVALID_ARGUMENT'],
  ['process>process work>work', 'INVALID_ARGUMENT'],
  ['process>work work>work', 'INVALID_STATE'],
  ['work>next', 'INVALID_STATE'],
])('%s: %s', (mappings, rejectionType) => {
  const partition = new OnePartition();
  const content = between('work', serviceTask('work'));
  partition.deploy('a.bpmn', file(content));
  partition.deploy('b.bpmn', definitions(tag('bpmn:process', { id: 'next', isExecutable: 'true' }, ...content)));
  const targetProcessDefinitionKey = partition.last('PROCESS')?.key ?? -1;
  partition.create({ bpmnProcessId: 'process' });
  const pairs = mappings.split(' ').map((pair) => pair.split('>'));
  const mappingInstructions = pairs.map(([sourceElementId = '', targetElementId = '']) => ({ sourceElementId, targetElementId }));
  const processInstanceKey = partition.instanceKey();
  const value = valueTypes.PROCESS_INSTANCE_MIGRATION.codec.complete({
    processInstanceKey,
    targetProcessDefinitionKey,
    mappingInstructions,
  });
  const { answers } = partition.run({ valueType: 'PROCESS_INSTANCE_MIGRATION', intent: 'MIGRATE', key: -1, value });
  expect(answers[0]?.record.rejectionType).toBe(rejectionType);
  expect(partition.engine.state.elements.get(processInstanceKey)?.bpmnProcessId).toBe(rejectionType === 'NULL_VAL' ? 'next' : 'process');
});
