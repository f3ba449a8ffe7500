/** A parallel join that would wait for ever is refused, and none that cannot. */
import { expect, test } from 'vitest';
import { type Block, define, type Handler, type Statement } from './random/program.ts';

let count = 0;
const id = () => `e${++count}`;
const task = (...handlers: Handler[]): Statement => ({ id: id(), kind: 'task', inputs: {}, codes: [], handlers });
const end = (kind: 'end' | 'terminate' = 'end'): Statement => ({ id: id(), kind });
const on = (kind: Handler['on'], body: Block, interrupting = true): Handler => ({ id: id(), on: kind, text: 'x', interrupting, body });
const parallel = (...blocks: Block[]): Statement => ({ id: id(), kind: 'parallel', branches: blocks.map((body) => ({ body })) });
const choice = (kind: 'exclusive' | 'inclusive', condition: string, body: Block, otherwise: Block = []): Statement => ({
  id: id(),
  kind,
  branches: [{ condition, body }, { body: otherwise }],
});
const inside = (body: Block, ...handlers: Handler[]): Statement => ({ id: id(), kind: 'subProcess', body, handlers });
const beside = (...block: Block) => parallel(block, [task()]);
const mayEnd = () => task(on('error', [end()]));

test.each<[string, Statement]>([
  ['an error', beside(mayEnd())],
  ['a timer', beside(task(on('timer', [task(), end()])), task())],
  ['a condition', beside(choice('exclusive', 'a', [end()]))],
  ['an inclusive condition', beside(choice('inclusive', 'a', [end()]))],
  ['an event', beside({ id: id(), kind: 'race', branches: [[end()], []].map((body) => ({ id: id(), key: undefined, body })) })],
  ['a step of a loop', beside({ id: id(), kind: 'loop', until: 'a', body: [mayEnd()] })],
  ['the only joined branch of an inner gateway', beside(parallel([mayEnd()], [task(), end()]))],
  ['an error in a sub-process that only catches errors', inside([beside(mayEnd())], on('error', []))],
  ['an error in a boundary branch', task(on('timer', [beside(mayEnd())]))],
  ['an error before the terminate end event that would stop the wait', beside(beside(mayEnd()), end('terminate'))],
  ['an error in each of two paths that terminate', parallel(...[1, 2].map(() => [beside(mayEnd()), end('terminate')]))],
])('refuses a branch that ends by %s', (_name, statement) => {
  expect(() => define('p', [statement])).toThrow(/to reach its join, but one can end at 'e\d+'.*terminate: true/);
});

test.each<[string, Statement]>([
  ['always ends', parallel([task(), end()], [task()], [task()])],
  ['is the only one that goes on', parallel([mayEnd()], [task(), end()])],
  ['terminates', beside(task(on('error', [end('terminate')])))],
  ['throws', beside(choice('exclusive', 'a', [{ id: id(), kind: 'throw', code: 'x' }]))],
  ['ends inside a sub-process', beside(inside([mayEnd()]))],
  ['has a reminder that ends', beside(task(on('timer', [end()], false)))],
  ['has an inner branch that always ends', beside(parallel([task()], [task(), end()]))],
  ['ends by a condition that never holds', beside(choice('exclusive', 'false', [end()]))],
  ['goes on by a condition that always holds', beside(choice('inclusive', 'true', [task()], [end()]))],
  ['is under a time-out', inside([beside(mayEnd())], on('timer', []))],
  ['runs beside one that terminates', parallel([mayEnd()], [task()], [task(), end('terminate')])],
  ['terminates beside one that is sure to', parallel([beside(mayEnd()), end('terminate')], [task(), end('terminate')])],
  ['belongs to an inclusive gateway', choice('inclusive', 'a', [mayEnd()], [task()])],
])('accepts a branch that %s', (_name, statement) => {
  expect(define('p', [statement]).id).toBe('p');
});
