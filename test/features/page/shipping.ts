/** A process whose gateway depends on a decision, and has no way for freight or for a region without a rule. */
import { definitions, escaped, extended, flow, path, tag } from '../../../broker/src/core/model/testing/bpmn-xml.ts';
import type { Operator } from './operator.ts';

const called = extended(tag('zeebe:calledDecision', { decisionId: 'carrier', resultVariable: 'carrier' }));
const bpmn = definitions(
  tag(
    'bpmn:process',
    { id: 'shipping', isExecutable: 'true' },
    tag('bpmn:startEvent', { id: 'packed' }),
    tag('bpmn:businessRuleTask', { id: 'choose' }, called),
    tag('bpmn:exclusiveGateway', { id: 'which', name: 'Carrier?' }),
    tag('bpmn:serviceTask', { id: 'send', name: 'Send parcel' }, extended(tag('zeebe:taskDefinition', { type: 'send', retries: '1' }))),
    tag('bpmn:endEvent', { id: 'collected', name: 'Collected' }),
    path('packed', 'choose', 'which'),
    flow('which', 'send', '=carrier = "post"'),
    flow('which', 'collected', '=pickup = true'),
  ),
);

const withText = (name: string, text: string): string => tag(name, {}, tag('text', {}, escaped(text)));
const rule = (kg: string, carrier: string): string =>
  tag('rule', { id: carrier }, withText('inputEntry', '"EU"'), withText('inputEntry', kg), withText('outputEntry', `"${carrier}"`));
const table = tag(
  'decisionTable',
  { id: 'table' },
  ...['region', 'kg'].map((id) => tag('input', { id }, withText('inputExpression', id))),
  tag('output', { id: 'out' }),
  rule('<= 30', 'post'),
  rule('> 30', 'freight'),
);
const dmn = tag(
  'definitions',
  { xmlns: 'https://www.omg.org/spec/DMN/20191111/MODEL/', id: 'carriers', name: 'Carriers', namespace: 'x' },
  tag('decision', { id: 'carrier', name: 'Carrier' }, table),
);

export async function deployShipping(operator: Operator): Promise<void> {
  const form = new FormData();
  form.append('resources', new Blob([bpmn]), 'shipping.bpmn');
  form.append('resources', new Blob([dmn]), 'carriers.dmn');
  await operator.send('POST', '/deployments', form);
}

/** Returns the path of the instance's view. */
export async function startShipping(operator: Operator, variables: object): Promise<string> {
  const started = await operator.send('POST', '/process-instances', { processDefinitionId: 'shipping', variables });
  return `/instances/${(started as { readonly processInstanceKey: string }).processInstanceKey}`;
}
