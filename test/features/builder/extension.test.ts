/** Millrace's extension together with new versions, migrations, moves and long lists. */
import { defineProcess, type Resource, variables } from '@millrace/bpmn';
import { expect, test } from 'vitest';
import { MovingFleet } from '../../../broker/src/core/engine/testing/moving-fleet.suite.ts';
import { EngineInstance } from './random/engine-instance.ts';
import type { Variables } from './random/program.ts';

const anything = { variables: variables<Variables>() };
const labels = defineProcess('labels', anything, (flow) =>
  flow.forEach('each', { collection: 'items', element: 'item', output: { element: 'label', collection: 'labels' } }, (each) =>
    each.serviceTask('print').serviceTask('send'),
  ),
);
const packing = defineProcess('packing', {}, (flow) => flow.serviceTask('pack'));
const order = defineProcess('order', anything, (flow) =>
  flow.parallelGateway('both', [(one) => one.serviceTask('pay'), (other) => other.callActivity('call', packing)]),
);

function started(files: readonly Resource[], id: string, start: Variables): EngineInstance {
  const engine = new EngineInstance();
  engine.deploy(files);
  engine.start(id, start);
  return engine;
}

function finish(engine: EngineInstance, id: string, result: (address: string) => Variables = () => ({})): void {
  for (const open of engine.open) if (open.id === id) engine.finish(open, result(open.address));
}

/** Each pass returns a label and a note. */
function runPasses(engine: EngineInstance): Variables | undefined {
  finish(engine, 'print', (address) => ({ label: address, note: address }));
  finish(engine, 'send');
  return engine.result;
}

const withoutExtension = (files: readonly Resource[]): Resource[] =>
  files.map((file) => ({ ...file, content: file.content.replace(/<\/?millrace:[^>]*>/g, '') }));

const ISOLATED = { items: [1, 2], labels: ['each#1/print', 'each#2/print'] };
const SHARED = { ...ISOLATED, note: 'each#2/print' };

test('a call that began without the extension loses no result', async () => {
  const files = await order.toResources();
  const engine = started(withoutExtension(files), 'order', { box: 0 });
  engine.deploy(files);
  engine.migrate();
  finish(engine, 'pack', () => ({ box: 1 }));
  finish(engine, 'pay');
  expect(engine.result).toEqual({ box: 1 });
});

test.each([
  ['keeps the rules of its version', false, SHARED],
  ['gets the new rules by a migration', true, ISOLATED],
])('an instance of a file without the extension %s', async (_name, migrates, expected) => {
  const files = await labels.toResources();
  const engine = started(withoutExtension(files), 'labels', { items: [1, 2] });
  engine.deploy(files);
  if (migrates) engine.migrate();
  expect(runPasses(engine)).toEqual(expected);
});

test('a long loop collects the output of each pass', async () => {
  const items = Array.from({ length: 130 }, (_, at) => at + 1);
  const engine = started(await labels.toResources(), 'labels', { items, labels: 'before' });
  expect([...engine.activate('print').values()].at(-1)).toEqual({ items, labels: 'before', item: 130, loopCounter: 130 });
  expect(runPasses(engine)).toEqual({ items, labels: items.map((item) => `each#${item}/print`) });
});

test('a process that needs no extension does not mention it', async () => {
  expect(await packing.toXml()).not.toContain('millrace');
});

test('a part of the extension that is unknown or misplaced gets a warning', async () => {
  const content = (await labels.toXml()).replace('millrace:isolatePasses', 'millrace:returnChanges');
  expect(new EngineInstance().deploy([{ name: 'a.bpmn', content }])).toMatchObject([
    { message: 'millrace:returnChanges is not known at this place, and does nothing' },
  ]);
});

test('a call that has moved returns only what it has written', async () => {
  const fleet = new MovingFleet(
    [1, 1],
    (await order.toResources()).map(({ content }) => content),
  );
  const key = fleet.create('order', { variables: '{"paid":false}' });
  expect(fleet.move(key, { clusterId: 1 })?.obstacle).toBe('NONE');
  const [pay = -1n, pack = -1n] = fleet.keysIn('jobs');
  fleet.to(pay, 'JOB', 'COMPLETE', { variables: '{"paid":true}' });
  fleet.to(pack, 'JOB', 'COMPLETE', { variables: '{"box":1}' });
  const updated = fleet.events('VARIABLE', 'UPDATED').map(({ value }) => `${value.name} ${value.value}`);
  expect([fleet.roots(), updated]).toEqual([[], ['paid true']]);
  fleet.checkReplay();
});
