/** Tests which files of a deployment with `onlyChanged` get new versions. */
import { expect, test } from 'vitest';
import { between, extended, file, serviceTask, tag } from '../../../model/testing/bpmn-xml.ts';
import { type Value, valueTypes } from '../../../protocol/value-types.ts';
import { EngineCluster } from '../../testing/engine-cluster.suite.ts';
import { definitionKeys } from './stored-deployments.ts';

type Files = Readonly<Record<string, string>>;

const model = (id: string, task = serviceTask('work')): string => file(between('work', task)).replace('id="process"', `id="${id}"`);
const using = (element: string, name: string, attributes: Files, ...more: string[]): string =>
  tag(`bpmn:${element}`, { id: 'work' }, extended(tag(`zeebe:${name}`, { bindingType: 'deployment', ...attributes }), ...more));
const call = (processId: string, more: Files = {}): string => using('callActivity', 'calledElement', { processId, ...more });
const linked = tag('zeebe:linkedResource', { resourceId: 'r', resourceType: 'RPA', linkName: 'script', bindingType: 'deployment' });

const PLAIN: Files = {
  'a.bpmn': model('a'),
  'b.bpmn': model('b'),
  'c.bpmn': model('c'),
  'd.dmn': `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="graph" name="graph" namespace="x">
    <decision id="d" name="d"><literalExpression><text>1</text></literalExpression></decision></definitions>`,
  'f.form': '{"id":"f","components":[]}',
  'r.rpa': '{"id":"r"}',
};

function newCluster(): EngineCluster {
  const cluster = new EngineCluster(2);
  cluster.deliver();
  return cluster;
}

/** Returns the ids that have got a new version, after all partitions have the same definitions. */
function deploy(cluster: EngineCluster, files: Files, onlyChanged = true): string {
  const resources = Object.entries(files).map(([resourceName, text]) => ({ resourceName, resource: new TextEncoder().encode(text) }));
  const command = valueTypes.DEPLOYMENT.codec.complete({ resources, onlyChanged });
  const from = cluster.records.length;
  cluster.run(1, { valueType: 'DEPLOYMENT', intent: 'CREATE', key: -1, value: command });
  cluster.deliver();
  const answer = cluster.answers.at(-1);
  expect(answer?.rejectionReason).toBe('');
  const [first, second] = cluster.engines.map(({ state }) => definitionKeys(state));
  expect(second).toEqual(first);
  const created = (partition: number) =>
    cluster.records
      .slice(from)
      .filter(({ partitionId, record }) => partitionId === partition && record.intent === 'CREATED' && 'resourceName' in record.value);
  expect(created(2)).toHaveLength(created(1).length);
  const value = answer?.value as Value<'DEPLOYMENT'>;
  const all = [...value.processesMetadata, ...value.decisionRequirementsMetadata, ...value.formMetadata, ...value.resourceMetadata];
  expect(all).toHaveLength(resources.length);
  return all.flatMap(({ isDuplicate, resourceName }) => (isDuplicate ? [] : resourceName[0])).join('');
}

test.each<readonly [string, Files, string, string]>([
  ['a process', {}, 'b.bpmn', 'b'],
  ['a decision', {}, 'd.dmn', 'd'],
  ['a form', {}, 'f.form', 'f'],
  ['a process that is called in its latest version', { 'a.bpmn': model('a', call('b', { bindingType: 'latest' })) }, 'b.bpmn', 'b'],
  ['a bound process', { 'a.bpmn': model('a', call('b')) }, 'b.bpmn', 'ab'],
  ['a process that binds another', { 'a.bpmn': model('a', call('b')) }, 'a.bpmn', 'ab'],
  ['a process beside a binding', { 'a.bpmn': model('a', call('b')) }, 'c.bpmn', 'c'],
  ['one of two callers', { 'a.bpmn': model('a', call('b')), 'c.bpmn': model('c', call('b')) }, 'c.bpmn', 'abc'],
  ['a process that an expression may name', { 'a.bpmn': model('a', call('=next')) }, 'c.bpmn', 'abc'],
  [
    'a bound decision',
    { 'a.bpmn': model('a', using('businessRuleTask', 'calledDecision', { decisionId: 'd', resultVariable: 'x' })) },
    'd.dmn',
    'ad',
  ],
  ['a bound form', { 'a.bpmn': model('a', using('userTask', 'formDefinition', { formId: 'f' }, tag('zeebe:userTask'))) }, 'f.form', 'af'],
  [
    'a bound file',
    {
      'a.bpmn': model(
        'a',
        tag(
          'bpmn:serviceTask',
          { id: 'work' },
          extended(tag('zeebe:taskDefinition', { type: 'work' }), tag('zeebe:linkedResources', {}, linked)),
        ),
      ),
    },
    'r.rpa',
    'ar',
  ],
])('a change of %s', (_name, own, changed, expected) => {
  const cluster = newCluster();
  const files = { ...PLAIN, ...own };
  expect(deploy(cluster, files)).toBe('abcdfr');
  const next = { ...files, [changed]: `${files[changed]}\n` };
  expect(deploy(cluster, next)).toBe(expected);
  expect(deploy(cluster, next)).toBe('');
});

test('bound files that came apart are deployed together', () => {
  const cluster = newCluster();
  const files = { ...PLAIN, 'a.bpmn': model('a', call('b')) };
  for (const [name, text] of Object.entries(files)) deploy(cluster, { [name]: text });
  expect(deploy(cluster, files)).toBe('ab');
});

test('without onlyChanged, one change renews all', () => {
  const cluster = newCluster();
  deploy(cluster, PLAIN);
  expect(deploy(cluster, { ...PLAIN, 'f.form': `${PLAIN['f.form']}\n` }, false)).toBe('abcdfr');
});
