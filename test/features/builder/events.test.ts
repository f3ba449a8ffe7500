/** Compensation, signals and event sub-processes of the builder. The random programs check their meaning in combination. */
import { defineProcess, type Flow, type JobTypesOf, layOut, type ProcessDefinition, variables } from '@millrace/bpmn';
import { readDiagram } from '@millrace/broker/model';
import { describe, expect, expectTypeOf, it } from 'vitest';
import { EngineInstance } from './random/engine-instance.ts';
import type { Variables } from './random/program.ts';

type Any = Flow<Variables, unknown>;
const anything = { variables: variables<Variables>() };
const book = (flow: Any, id = 'book') => flow.serviceTask(id).onCompensate(`undo-${id}`, (undo) => undo.serviceTask(`cancel-${id}`));

const trip = defineProcess('trip', { variables: variables<{ tripId: string }>() }, (flow) =>
  flow
    .eventSubProcess('withdrawn', { message: 'withdrawn', correlationKey: 'tripId', returns: variables<{ by: string }>() }, (withdrawn) =>
      withdrawn.compensate('undo-all').serviceTask('confirm'),
    )
    .eventSubProcess('hourly', { cycle: 'R2/PT1H', interrupting: false }, (hourly) => hourly.serviceTask('report'))
    .subProcess('bookings', (bookings) =>
      bookings
        .serviceTask('hotel', { returns: variables<{ bookingId: string }>() })
        .onCompensate('undo-hotel', (undo) => undo.serviceTask('cancel-hotel', { returns: variables<{ fee: number }>() }))
        .serviceTask('flight')
        .onCompensate('undo-flight', (undo) => undo.serviceTask('cancel-flight').userTask('check-refund')),
    )
    .onError('failed', {}, (failed) =>
      failed.compensate('undo-bookings', { returns: variables<{ fee: number }>() }).serviceTask('apologize').end('not-booked'),
    )
    .throwSignal('booked', { inputs: { trip: 'tripId' } })
    .signal('departed', { returns: variables<{ gate: string }>() })
    .serviceTask('wave'),
);

async function started(process: ProcessDefinition, start: Variables = {}) {
  const engine = new EngineInstance();
  const warnings = engine.deploy(await process.toResources());
  engine.start(process.id, start);
  const openOf = (id: string) => engine.open.find((one) => one.id === id) ?? expect.fail(`${id} is not open`);
  return {
    engine,
    warnings,
    jobs: () => engine.open.filter(({ kind }) => kind === 'JOB').map(({ id }) => id),
    finish: (id: string, result: Variables = {}) => engine.finish(openOf(id), result),
    fail: (id: string) => engine.throwError(openOf(id), 'FAILED', {}),
  };
}

describe('on the engine', () => {
  it('undoes the completed steps of a block that has failed', async () => {
    const { engine, jobs, finish, fail } = await started(trip, { tripId: 't' });
    finish('hotel', { bookingId: 'b' });
    fail('flight');
    expect(jobs()).toEqual(['cancel-hotel']);
    expect([...engine.activate('cancel-hotel').values()]).toEqual([{ tripId: 't', bookingId: 'b' }]);
    finish('cancel-hotel', { fee: 5 });
    finish('apologize');
    expect(engine.result).toEqual({ tripId: 't', bookingId: 'b', fee: 5 });
  });

  it('repeats a cycle beside the process', async () => {
    const { engine, jobs, finish } = await started(trip, { tripId: 't' });
    finish('hourly');
    finish('hourly');
    expect(jobs()).toEqual(['hotel', 'report', 'report']);
    expect(engine.open.map(({ id }) => id)).not.toContain('hourly');
  });

  it('catches an error before the boundary event of its block, compensates, and passes it on', async () => {
    const rethrowing = defineProcess('p', anything, (flow) =>
      flow
        .subProcess('try', (block) =>
          book(
            block.eventSubProcess('catch', { error: true }, (caught) => caught.compensate('undo').throwError('again', { code: 'FAILED' })),
          ).serviceTask('pay'),
        )
        .onError('outer', { code: 'FAILED' }, (outer) => outer.serviceTask('tell')),
    );
    const { engine, jobs, finish, fail } = await started(rethrowing);
    finish('book');
    fail('pay');
    finish('cancel-book');
    expect([engine.incidents, jobs()]).toEqual([[], ['tell']]);
  });

  it.each([[['a']], [['a', 'b']]])('does not wait for an interrupted handler of a block with %j', async (ids) => {
    const interrupted = defineProcess('p', anything, (flow) =>
      flow
        .subProcess('block', (block) =>
          ids
            .reduce<Any>(
              book,
              block.eventSubProcess('stop', { signal: 'stop' }, (stop) => stop),
            )
            .compensate('inner', { activity: 'a' }),
        )
        .compensate('outer'),
    );
    const { engine, finish } = await started(interrupted);
    for (const id of [...ids, 'stop', ...ids.slice(1).map((other) => `cancel-${other}`)]) finish(id);
    expect(engine.result).toEqual({});
  });

  it('keeps the runs of a repeating branch apart at its join, and lets one terminate the process', async () => {
    const overlapping = defineProcess('p', anything, (flow) =>
      flow
        .userTask('wait')
        .onMessage('ping', { correlationKey: '="k"', interrupting: false }, (ping) =>
          ping.parallelGateway('both', [(one) => one.serviceTask('a'), (other) => other.serviceTask('b')]).end('stop', { terminate: true }),
        ),
    );
    const { engine, jobs, finish } = await started(overlapping);
    for (const id of ['ping', 'ping', 'a']) finish(id);
    engine.finish(engine.open.findLast(({ id }) => id === 'b') ?? expect.fail('b is not open'), {});
    expect(jobs()).toEqual(['b', 'a']);
    finish('b');
    expect(engine.result).toEqual({});
  });

  it('keeps nothing of a cancelled block in a pass that is cancelled too', async () => {
    const passes = defineProcess('p', anything, (flow) =>
      flow
        .forEach('each', { collection: '=[1]', element: 'item' }, (each) =>
          each.subProcess('block', (block) => book(block).serviceTask('pay')).compensate('undo'),
        )
        .onError('failed', {}, (failed) => failed.serviceTask('tell')),
    );
    const { engine, jobs, finish, fail } = await started(passes);
    finish('book');
    fail('pay');
    expect([jobs(), engine.cluster.engines[0]?.state.compensations.table.size]).toEqual([['tell'], 0]);
  });
});

it('types the jobs of handlers and of the steps after them', () => {
  type Jobs = JobTypesOf<typeof trip>;
  expectTypeOf<keyof Jobs>().toEqualTypeOf<
    'confirm' | 'report' | 'hotel' | 'cancel-hotel' | 'flight' | 'cancel-flight' | 'apologize' | 'wave'
  >();
  expectTypeOf<Jobs['confirm']['inputs']>().toEqualTypeOf<{ tripId: string; by: string }>();
  expectTypeOf<Jobs['cancel-hotel']['inputs']['bookingId']>().toEqualTypeOf<string>();
  expectTypeOf<Jobs['apologize']['inputs']['fee']>().toEqualTypeOf<number | undefined>();
  expectTypeOf<Jobs['hotel']['inputs']['by']>().toEqualTypeOf<string | undefined>();
  expectTypeOf<Jobs['wave']['inputs']['gate']>().toEqualTypeOf<string>();
  // @ts-expect-error no such variable
  expect(defineProcess('p', {}, (flow) => flow.eventSubProcess('e', { message: 'm', correlationKey: 'id' }, (one) => one))).toBeDefined();
  // @ts-expect-error no such variable
  expect(defineProcess('p', { start: { signal: 'go' } }, (flow) => flow.throwSignal('s', { inputs: { a: 'id' } }))).toBeDefined();
});

const same = (flow: Any) => flow;
const on = (flow: Any, options: object, id = 'e') => flow.eventSubProcess(id, options as never, same);
const EACH = { collection: '=[1]', element: 'item' } as const;
const mayEnd = (flow: Any) => flow.parallelGateway('g', [(one) => one.serviceTask('a').onError('x', {}, (x) => x.end('y')), same]);

it.each<[string, (flow: Any) => unknown]>([
  ["a pass of 'each' are gone", (flow) => flow.forEach('each', EACH, book).compensate('c')],
  ["a pass of 'each' are gone", (flow) => flow.eventSubProcess('e', { error: true }, (e) => e.compensate('c')).forEach('each', EACH, book)],
  ["'again' repeats its step", (flow) => flow.loop('again', { until: 'a' }, book).compensate('c')],
  ["'again' repeats its step", (flow) => flow.loop('again', { until: 'a' }, (round) => book(round).compensate('c'))],
  ["'s' repeats its step", (flow) => flow.userTask('a').onSignal('s', { interrupting: false }, book).compensate('c')],
  ["a step with onCompensate before 'c'", (flow) => book(flow.compensate('c'))],
  ["a step with onCompensate before 'c'", (flow) => book(flow).onError('x', {}, (x) => x.compensate('c'))],
  ["a step with onCompensate before 'c'", (flow) => book(flow).subProcess('block', (block) => block.compensate('c'))],
  ["a step with onCompensate before 'c'", (flow) => flow.callActivity('call', 'other').compensate('c')],
  ["the step 'book' with onCompensate", (flow) => flow.subProcess('block', book).compensate('c', { activity: 'book' })],
  ["can run the handler 'undo-book'", book],
  ["can run the handler 'undo-b'", (flow) => book(book(flow, 'a').compensate('c'), 'b')],
  ["can run the handler 'undo-book'", (flow) => book(flow.eventSubProcess('e', { error: true }, book), 'a').compensate('c')],
  ["no onCompensate inside the handler 'u'", (flow) => flow.userTask('a').onCompensate('u', book).compensate('c')],
  ["one onCompensate at 'book'", (flow) => book(flow).onCompensate('u', same)],
  ["'cancel-book' is used twice", (flow) => book(flow).userTask('cancel-book')],
  ['before the first step', (flow) => on(flow.userTask('a'), { error: true })],
  ['before the first step', (flow) => flow.parallelGateway('g', [(one) => on(one, { error: true }), same])],
  ['but got none', (flow) => on(flow, {})],
  ['but got signal and error', (flow) => on(flow, { signal: 's', error: true })],
  ["but got 'correlationKey'", (flow) => on(flow, { signal: 's', correlationKey: 'a' })],
  ["the correlationKey of 'e'", (flow) => on(flow, { message: 'm' })],
  ["the error of 'e'", (flow) => on(flow, { error: false })],
  ['an error always does', (flow) => on(flow, { error: true, interrupting: false })],
  ['a cycle repeats', (flow) => on(flow, { cycle: 'R/PT1H' })],
  ["one handler for every error, but got 'e' and 'f'", (flow) => on(on(flow, { error: true }), { error: true }, 'f')],
  ["one handler for the signal 's'", (flow) => flow.userTask('a').onSignal('s', {}, same).onSignal('t', { signal: 's' }, same)],
  ["one handler for the signal 's'", (flow) => flow.eventBasedGateway('g', (first) => first.signal('s').signal('t', { signal: 's' }))],
  [
    'would meet at the join',
    (flow) => book(flow).onSignal('s', { interrupting: false }, (s) => s.parallelGateway('g', [same, same]).compensate('c')),
  ],
  ['wait for ever', (flow) => flow.eventSubProcess('e', { duration: '1h' }, mayEnd)],
  ['wait for ever', (flow) => flow.userTask('t').onCompensate('u', mayEnd).compensate('c')],
])('refuses a mistake: %s', (message, body) => {
  expect(() => defineProcess('p', anything, body as never)).toThrow(message);
});

it.each<[string, (flow: Any) => unknown]>([
  [
    'a saga in each round',
    (flow) => flow.loop('l', { until: 'a' }, (round) => round.subProcess('try', (one) => book(one).compensate('c'))),
  ],
  [
    'a named step beside sagas in passes',
    (flow) =>
      book(
        flow.forEach('each', EACH, (each) => book(each).compensate('c')),
        'a',
      ).compensate('d', { activity: 'a' }),
  ],
  ['a join that a timer of the process ends', (flow) => mayEnd(on(flow, { duration: '1h' }))],
])('deploys %s', async (_name, body) => {
  expect((await started(defineProcess('p', anything, body as never))).warnings).toEqual([]);
});

it('draws handlers with their associations, which stay associations', async () => {
  const xml = await trip.toXml();
  const { shapes, edges } = readDiagram(xml);
  const drawn = [...shapes, ...edges].map(({ elementId }) => elementId);
  const ids = [...xml.matchAll(/<bpmn:(?:\w+(?:Event|Task|Gateway|Process|Flow)|association) id="([^"]+)"/g)].map(([, id]) => id);
  expect(new Set(drawn)).toEqual(new Set(ids));
  expect(drawn).toEqual(expect.arrayContaining(['undo-hotel-to-cancel-hotel', 'undo-flight-to-undo-flight-handler']));
  expect(xml).not.toMatch(/<bpmn:sequenceFlow [^>]*sourceRef="undo-hotel"|>undo-hotel-to/);
  expect(await layOut(xml)).toBe(xml);
});
