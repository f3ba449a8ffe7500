/** Executable models stay within their limit, and come back when they are needed. */
import { expect, test } from 'vitest';
import { valueTypes } from '../../protocol/value-types.ts';
import { State } from '../state/state.ts';
import { modelBytes } from './model-bytes.ts';
import { Models } from './models.ts';

const xmlOf = (id: string): string =>
  `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="d" targetNamespace="t"><process id="${id}" isExecutable="true"><startEvent id="s"/></process></definitions>`;

test('the least recently used model is dropped, and built again', () => {
  const state = new State(true);
  const models = new Models(state);
  for (const key of [1, 2, 3]) {
    const id = `p${key}`;
    const resource = new TextEncoder().encode(xmlOf(id));
    const value = valueTypes.PROCESS.codec.complete({ bpmnProcessId: id, resourceName: id, processDefinitionKey: key, resource });
    state.definitions.table.load(key, { value } as never);
  }
  const [first, second, , third] = [1, 2, 1, 3].map((key) => models.process(key));
  models.trim(() => 2 * modelBytes(xmlOf('p1')));
  expect(models.process(1)).toBe(first);
  expect(models.process(3)).toBe(third);
  expect(models.process(2)).not.toBe(second);
  expect(models.process(2).id).toBe('p2');
});

test.each(['<input source="=a + b"/>', '<condition>=a + b</condition>', '<dmn:text>a + b</dmn:text>'])(
  '%s weighs more than plain text',
  (xml) => {
    expect(modelBytes(xml)).toBeGreaterThan(3 * modelBytes('x'.repeat(xml.length)));
  },
);
