/** The models that are named while a foreign cluster is in the fleet. */
import { expect, test } from 'vitest';
import { readBpmn } from '../../core/model/bpmn-model.ts';
import { file, message, path, referring, tag } from '../../core/model/testing/bpmn-xml.ts';
import { foreignWarnings } from './foreign-models.ts';

function warnings(start: string, awaited: string): readonly string[] {
  const elements = [
    tag('bpmn:startEvent', { id: 'start' }, start),
    tag('bpmn:intermediateCatchEvent', { id: 'wait' }, referring('message', awaited)),
    path('start', 'wait'),
  ];
  const model = readBpmn(Buffer.from(file(elements, message('item', 'item', '=key') + message('paid', 'paid', '=key'))));
  if (!('processes' in model)) throw new Error(JSON.stringify(model.problems));
  return foreignWarnings(model.processes, 0);
}

test('a message that starts a process and is awaited is named, and no other', () => {
  expect(warnings(referring('message', 'item'), 'item')).toEqual([
    expect.stringMatching(/^The message 'item' starts.*of 'process' that wait/),
  ]);
  expect(warnings(referring('message', 'item'), 'paid')).toEqual([]);
});

test('a timer start event is named with the order of the deletions', () => {
  const timer = '<bpmn:timerEventDefinition><bpmn:timeCycle>R/PT1H</bpmn:timeCycle></bpmn:timerEventDefinition>';
  expect(warnings(timer, 'paid')).toEqual([expect.stringMatching(/of 'process' also fire.*the oldest first/)]);
});
