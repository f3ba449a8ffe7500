/** What leaves a pass of a `forEach` without the option `shared`, and what the builder warns of. */
import { defineProcess, type Flow, variables } from '@millrace/bpmn';
import { beforeEach, expect, test, vi } from 'vitest';
import { EngineInstance } from './random/engine-instance.ts';
import type { Variables } from './random/program.ts';

type Body = (flow: Flow<Variables, never>) => unknown;

const EACH = { collection: '=[10, 20, 30]', element: 'item' } as const;
const warnings: string[] = [];

beforeEach(() => {
  warnings.length = 0;
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((warning) => void warnings.push(String(warning)));
  return () => spy.mockRestore();
});

const define = (body: Body, options = {}) => defineProcess('p', { variables: variables<Variables>(), ...options }, body as never);

/** Completes the jobs of `work` in turn, and returns the variables at the end. */
async function run(body: Body, start: Variables, results: readonly Variables[] = []): Promise<Variables | undefined> {
  const engine = new EngineInstance();
  warnings.push(...engine.deploy(await define(body).toResources()).map(({ message }) => message));
  engine.start('p', start);
  for (const result of results) for (const open of engine.open.slice(0, 1)) engine.finish(open, result);
  return engine.result;
}

const sum =
  (options: object): Body =>
  (flow) =>
    flow.forEach('each', { ...EACH, ...options }, (pass) =>
      pass.scriptTask('add', { expression: 'total + item', resultVariable: 'total' }),
    );

test.each([
  [{ sequential: true }, 60, ['hands on only']],
  [{ sequential: true, shared: ['total'] }, 60, []],
  [{ sequential: true, shared: [] }, 0, []],
  [{ lostUpdates: 'warn' }, 30, ["compute 'total' without the changes of the others"]],
  [{ shared: ['total'], lostUpdates: 'warn' }, 30, ['Set sequential: true']],
  [{ shared: [] }, 0, []],
])('a loop with %j sums up to %i', async (options, total, texts) => {
  expect(await run(sum(options), { total: 0 })).toEqual({ total });
  expect(warnings).toEqual(texts.map((text) => expect.stringContaining(text)));
});

test.each([{ blocked: false }, {}])('one parallel pass stops an order that starts with %j', async (start) => {
  const order: Body = (flow) =>
    flow
      .forEach('parcels', { collection: '=[1]', element: 'parcel' }, (parcel) =>
        parcel.forEach('each', EACH, (pass) => pass.serviceTask('work')),
      )
      .exclusiveGateway('decide', (gateway) => gateway.when('blocked = true', (stop) => stop.end('stopped')).otherwise())
      .serviceTask('pay');
  expect(await run(order, start, [{}, { blocked: true, note: 1 }, {}])).toEqual({ blocked: true });
  expect(warnings).toEqual([]);
});

test.each([
  ['a parallel pass sees no update of another', false, { rate: 1 }, { rate: 5, rates: [[5], [1], [1]] }],
  ['a new variable does not reach the next pass', true, {}, { rates: [[5], [null], [null]] }],
])('%s', async (_name, sequential, start, end) => {
  const options = { ...EACH, sequential, output: { element: '=[rate]', collection: 'rates' } };
  expect(await run((flow) => flow.forEach('each', options, (pass) => pass.serviceTask('work')), start, [{ rate: 5 }, {}, {}])).toEqual(end);
});

test('the item and the output belong to the pass, also where the process has their names', async () => {
  const options = { ...EACH, output: { element: 'price', collection: 'prices' } };
  const body: Body = (flow) => flow.forEach('each', options, (pass) => pass.serviceTask('work'));
  expect(await run(body, { item: 0, price: 0 }, [{ item: 1, price: 1 }, {}, {}])).toEqual({ item: 0, price: 0, prices: [1, 0, 0] });
});

test.each([
  [{ rebate: 1 }, [9, 19, 29]],
  [{ rebate: 1, 'item-rebate': 5 }, [5, 5, 5]],
  [{}, [null, null, null]],
])('a hyphen subtracts unless a variable has the name: %j', async (start, prices) => {
  const options = { ...EACH, output: { element: 'item-rebate', collection: 'prices' } };
  expect(await run((flow) => flow.forEach('each', options, (pass) => pass), start)).toMatchObject({ prices });
});

test("a parallel branch with an error exit is refused, and with 'warn' only warned of", () => {
  const body: Body = (flow) =>
    flow.parallelGateway('both', [(one) => one.serviceTask('work').onError('refused', {}, (exit) => exit.end('unpaid')), (other) => other]);
  expect(() => define(body)).toThrow("one can end at 'unpaid'");
  expect(define(body, { endlessJoins: 'warn' }).id).toBe('p');
  expect(warnings).toEqual([expect.stringContaining("one can end at 'unpaid'")]);
  expect(() => define(body, { endlessJoins: true })).toThrow("Expected endlessJoins to be 'warn' or 'refuse'");
});

test('a total that parallel passes would lose is refused, also if an inner loop shares it', () => {
  expect(() => define(sum({}))).toThrow("'each' is parallel, so a pass may compute 'total'");
  expect(() => define(sum({ shared: ['total'] }))).toThrow(RangeError);
  expect(() => define(sum({ lostUpdates: true }))).toThrow("to be 'warn' or 'refuse'");
  const inner = sum({ sequential: true, shared: ['total'] });
  const outer = { collection: '=[1, 2]', element: 'row', shared: ['total'] } as const;
  expect(() => define((flow) => flow.forEach('outer', outer, inner as never))).toThrow("'outer' is parallel");
});

test('a parallel pass may update a variable that it has set itself, and use its name in a string', async () => {
  const body: Body = (flow) =>
    flow.forEach('each', { ...EACH, output: { element: 'price', collection: 'prices' } }, (pass) =>
      pass
        .scriptTask('label', { expression: '"state " + string(item)', resultVariable: 'state' })
        .scriptTask('begin', { expression: 'item', resultVariable: 'net' })
        .scriptTask('double', { expression: 'net * 2', resultVariable: 'net' })
        .scriptTask('keep', { expression: 'net', resultVariable: 'price' }),
    );
  expect(await run(body, {})).toEqual({ prices: [20, 40, 60] });
  expect(warnings).toEqual([]);
});
