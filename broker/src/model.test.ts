/** What programs use of `@millrace/broker/model`. */
import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { type ModelProblem, readBpmn } from './model.ts';

const scope = { lookup: () => 2 };
const clock = { nowMs: 0, zone: 'Z', random: () => 0 };

function modelWith(condition: string) {
  const model = readBpmn(`<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="test">
    <process id="p" isExecutable="true"><startEvent id="a"/><exclusiveGateway id="b"/><endEvent id="c"/>
      <sequenceFlow id="ab" sourceRef="a" targetRef="b"/>
      <sequenceFlow id="bc" sourceRef="b" targetRef="c"><conditionExpression>=${condition}</conditionExpression></sequenceFlow>
    </process></definitions>`);
  assert.ok('processes' in model);
  return { ...model, condition: model.processes[0]?.flows.get('bc')?.condition ?? assert.fail('Expected a condition') };
}

test('problems and warnings have a text', () => {
  const messageOf = ({ problem }: ModelProblem): string => problem;
  const broken = readBpmn('<definitions');
  assert.ok('problems' in broken);
  expect(broken.problems.map(messageOf)).toEqual([expect.stringContaining('Expected')]);
  expect(modelWith('unheardOf(x)').warnings.map(messageOf)).toEqual([expect.stringContaining('unheardOf')]);
});

test('an evaluation says whether it is ok, and takes its steps from a plain budget', () => {
  const { condition } = modelWith('every n in [3, 4] satisfies n > x');
  const outcome = (budget?: { stepsLeft: number }) => {
    const evaluation = condition.evaluate(scope, clock, budget);
    return evaluation.ok ? evaluation.value : evaluation.problem;
  };
  const budget = { stepsLeft: 1_000 };
  expect([outcome(), outcome(budget), outcome({ stepsLeft: 0 })]).toEqual([true, true, expect.stringContaining('within the steps')]);
  expect(budget.stepsLeft).toBeLessThan(1_000);
});
