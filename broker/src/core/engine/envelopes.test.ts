/** Expressions pass on the envelopes of the codec, and fail when they read one. */
import { describe, expect, test } from 'vitest';
import { compileExpression } from '../feel/expression.ts';
import { fromVariable, toJson } from '../feel/json.ts';
import { isProblem } from '../protocol/problem.ts';
import { OnePartition } from './testing/one-partition.suite.ts';

const SEALED = `{"millrace:codec":{"v":1,"type":"json","subject":"17","key":"1","data":"${'A'.repeat(120)}"}}`;
const VARIABLES = new Map([
  ['iban', SEALED],
  ['payment', `{"iban":${SEALED},"amount":5}`],
  ['scan', '{"millrace:codec":{"v":1,"type":"bytes","object":"0","size":9}}'],
  ['escaped', '{"millrace:codec~":{"v":1}}'],
]);

function evaluated(text: string): string {
  const expression = compileExpression(text);
  if (isProblem(expression)) throw new Error(expression.problem);
  const lookup = (name: string) => (VARIABLES.has(name) ? fromVariable(VARIABLES.get(name) ?? '') : undefined);
  const result = expression.evaluate({ lookup }, { nowMs: 0, zone: 'Z', random: () => 0 });
  return isProblem(result) ? result.problem : toJson(result.value);
}

describe('an expression', () => {
  test.each([
    ...['iban = "x"', 'iban != iban', 'iban < 1', 'iban + "x"', '-iban', 'iban.x', 'iban[1]', 'iban and true', 'if iban then 1 else 2'],
    ...['iban in ("a", "b")', '"a" in [iban]', 'iban between 1 and 2', 'iban instance of string', 'for x in iban return x', 'not(iban)'],
    ...['string(iban)', 'string(payment)', 'to json(payment)', 'count(iban)', 'upper case(payment.iban)', 'list contains([iban], "a")'],
    ...['sum([iban])', 'string join([iban])', 'payment = payment', 'context put(iban, "a", 1)', 'distinct values([iban, iban])'],
    ...['[payment][iban = "x"]', '(function(a: string) a)(iban)', 'max([iban, 1])', 'get value(iban, "a")'],
  ])('%s fails', (text) => {
    expect(evaluated(text)).toMatch(/^Expected a value that FEEL can read, but it is a sealed value/);
  });

  test.each([
    ...['iban', 'payment.iban', '[iban][1]', '{ a: iban }.a', 'if payment.amount > 1 then iban else null', 'get or else(iban, 1)'],
    ...['(for p in [payment] return p.iban)[1]', 'append([], iban)[1]', 'context put({}, "a", iban).a', 'get value(payment, "iban")'],
    ...['(function(a) a)(iban)', 'if iban != null and is defined(iban) then iban else 1', 'concatenate([iban], [1])[count([iban])]'],
  ])('%s copies', (text) => expect(evaluated(text)).toBe(SEALED));

  test('tells stored values apart, and reads escaped ones', () => {
    expect([evaluated('scan.size'), evaluated('escaped.`millrace:codec~`.v')]).toEqual([expect.stringContaining('a stored value'), '1']);
  });
});

function partitionWith(source: string, target: string, type = 'work'): OnePartition {
  const partition = new OnePartition();
  partition.deploy(
    'p.bpmn',
    `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="n">
      <process id="p" isExecutable="true"><startEvent id="start" /><sequenceFlow id="flow" sourceRef="start" targetRef="task" />
        <serviceTask id="task"><extensionElements><zeebe:taskDefinition type="${type}" /><zeebe:ioMapping>
          <zeebe:input source="=iban" target="account" /><zeebe:input source="${source}" target="${target}" />
        </zeebe:ioMapping></extensionElements></serviceTask></process></definitions>`,
  );
  partition.finish(partition.create({ bpmnProcessId: 'p', variables: `{"iban":${SEALED}}` }));
  return partition;
}

describe('the engine', () => {
  test('copies an envelope in a mapping', () => {
    expect(partitionWith('=account', 'a.b').last('VARIABLE')?.value).toMatchObject({ name: 'a', value: `{"b":${SEALED}}` });
  });

  test.each([
    ['reads', '=iban = 1', 'a', 'work'],
    ['writes into', '=1', 'account.a', 'work'],
    ['needs a text, and gets', '=1', 'a', '=iban'],
  ])('raises an incident when it %s an envelope', (_what, source, target, type) => {
    const errorMessage = expect.stringContaining('it is a sealed value of the codec') as string;
    expect(partitionWith(source, target, type).last('INCIDENT')?.value).toMatchObject({ errorMessage });
  });
});
