/** A strict deployment refuses a gateway that joins the tools of an agent. */
import { expect, test } from 'vitest';
import { evidentMistakes } from './strict-deployment.ts';

const BOUNDARY = '<boundaryEvent id="late" attachedToRef="a" cancelActivity="false" />';
const LINK = `<intermediateThrowEvent id="go"><linkEventDefinition name="on" /></intermediateThrowEvent>
  <intermediateCatchEvent id="come"><linkEventDefinition name="on" /></intermediateCatchEvent>`;

function mistakesOf(flows: string, more = '', collection = 'toolCallResults'): string | undefined {
  const sequenceFlows = flows.split(' ').map((flow, index) => {
    const [from, to] = flow.split('>');
    return `<sequenceFlow id="f${index}" sourceRef="${from}" targetRef="${to}" />`;
  });
  const xml = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0"><process id="p">
    <adHocSubProcess id="tools">
    <extensionElements><z:taskDefinition type="agent" /><z:adHoc outputCollection="${collection}" /></extensionElements>
    <task id="a" /><task id="b" /><task id="c" /><task id="d" /><parallelGateway id="join" />${more}${sequenceFlows.join('')}
    </adHocSubProcess></process></definitions>`;
  return evidentMistakes([{ name: 'p.bpmn', content: new TextEncoder().encode(xml) }]);
}

test.each([
  ['a>join b>join', ''],
  ['a>c c>join b>d d>join', ''],
  ['a>c b>c c>d c>join d>join', ''],
  ['b>join late>join', BOUNDARY],
  ['b>join a>go come>join', LINK],
])('the flows %s are refused', (flows, more) => {
  expect(mistakesOf(flows, more)).toMatch(/Element: join > parallelGateway\n.*several tools\. Use an exclusive gateway/);
});

test.each([
  ['a>b a>c b>join c>join', ''],
  ['a>c b>c c>join', ''],
  ['a>join late>join', BOUNDARY],
  ['a>join a>go come>join', LINK],
])('the flows %s join no two tools', (flows, more) => {
  expect(mistakesOf(flows, more)).toBeUndefined();
});

test('an ad-hoc sub-process that is no agent may join its elements', () => {
  expect(mistakesOf('a>join b>join', '', 'results')).toBeUndefined();
});
