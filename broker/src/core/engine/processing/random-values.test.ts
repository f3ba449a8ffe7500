/**
 * Tests the random ids of expressions: all of them differ, and a command that is processed again
 * gets the same ones.
 */
import { expect, test } from 'vitest';
import { OnePartition } from '../testing/one-partition.suite.ts';

const ITEMS = 50;
const IDS_PER_MAPPING = 50;
const BROKERS = 20;

/** A task for each item, each with two lists of identifiers. */
const model = `<?xml version="1.0" encoding="UTF-8"?>
<bpmn:definitions xmlns:bpmn="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="t">
<bpmn:process id="p" isExecutable="true"><bpmn:startEvent id="s"/><bpmn:sequenceFlow id="f" sourceRef="s" targetRef="t"/>
<bpmn:serviceTask id="t"><bpmn:extensionElements><zeebe:taskDefinition type="work"/><zeebe:ioMapping>
<zeebe:input source="=for i in 1..${IDS_PER_MAPPING} return uuid()" target="a"/><zeebe:input source="=for i in 1..${IDS_PER_MAPPING} return uuid()" target="b"/>
</zeebe:ioMapping></bpmn:extensionElements><bpmn:multiInstanceLoopCharacteristics><bpmn:extensionElements>
<zeebe:loopCharacteristics inputCollection="=for i in 1..${ITEMS} return i"/></bpmn:extensionElements></bpmn:multiInstanceLoopCharacteristics></bpmn:serviceTask>
</bpmn:process></bpmn:definitions>`;

/** Returns all ids that one instance on a new broker generates. */
function idsOf(randomBytes: Uint8Array): string[] {
  const partition = new OnePartition(randomBytes);
  partition.deploy('p.bpmn', model);
  partition.finish(partition.create({ bpmnProcessId: 'p', version: -1 }));
  return partition.events.flatMap((event) =>
    event.valueType === 'VARIABLE' && ['a', 'b'].includes(event.value.name) ? (JSON.parse(event.value.value) as string[]) : [],
  );
}

test('100,000 identifiers over mappings, loops and fresh brokers are all different', { timeout: 120_000 }, () => {
  const ids = Array.from({ length: BROKERS }, (_, broker) => idsOf(new Uint8Array(16).fill(broker))).flat();
  expect(ids.length).toBe(BROKERS * ITEMS * 2 * IDS_PER_MAPPING);
  expect(new Set(ids).size).toBe(ids.length);
});

test('the same commands processed again draw the same', { timeout: 120_000 }, () => {
  const randomBytes = new Uint8Array(16).fill(7);
  expect(idsOf(randomBytes)).toEqual(idsOf(randomBytes));
});
