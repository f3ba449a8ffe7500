/** An Observable is subscribed to wherever code of the user returns one. */
import { defer, finalize, NEVER, type Observable, of, throwError } from 'rxjs';
import { expect, expectTypeOf, test, vi } from 'vitest';
import { deadLetter } from '../interceptors/dead-letter.ts';
import { runHandler } from '../testing/run-handler.ts';
import { closed, setUpWorker } from '../testing/worker-setup.ts';
import { settle } from './handler.ts';

const paid$ = of({ paid: false }, { paid: true });

test('by handlers, batch handlers, sinks and hooks', async () => {
  const ran: string[] = [];
  const noting = (name: string) => () => defer(async () => void ran.push(name));
  const { timing, gateway, declare } = setUpWorker({}, { onFailure: noting('hook') });
  // What another copy of RxJS makes is no instance of this one's class.
  const foreign = { lift() {}, subscribe: paid$.subscribe.bind(paid$) };
  const running = declare()
    .task<object, { paid: boolean }>('async', async () => paid$)
    .task('foreign', async () => foreign)
    .task('nested', () => of(paid$))
    .task('failing', { use: [deadLetter({ sink: noting('sink') as never })] }, async () => throwError(() => new Error('declined')))
    .batch('batch', async (jobs) => of(new Map(jobs.map(({ key }) => [key, { paid: true }]))))
    .run();
  const keys = ['async', 'foreign', 'nested', 'batch', 'failing'].map((type) => gateway.add(type, { retries: 1 }));
  await timing.advance(1_000);
  await closed(running.drain(), timing);
  const paid = { kind: 'complete', variables: { paid: true } };
  const commands = keys.map((key) => gateway.commands.find(({ jobKey }) => jobKey === key)?.command);
  expect(commands).toMatchObject([paid, paid, paid, paid, { kind: 'fail', message: 'declined' }]);
  expect(ran).toEqual(['sink', 'hook']);
});

test('by steps, whose result has the type of its values', async () => {
  const seen: unknown[] = [];
  await runHandler(async (_job, ctx) => {
    const direct = await ctx.step('direct', () => paid$);
    const promised = await ctx.step('promised', async () => paid$, { timeout: '1m' });
    expectTypeOf([direct.paid, promised.paid]).toEqualTypeOf<boolean[]>();
    seen.push(direct, promised);
  });
  expect(seen.slice(-2)).toEqual([{ paid: true }, { paid: true }]);
});

test('the signal ends the subscription, and none begins after it', async () => {
  const controller = new AbortController();
  const ended = vi.fn<() => void>();
  const promised: Promise<Observable<never>> = Promise.resolve(NEVER.pipe(finalize(ended)));
  const running = settle(promised, controller);
  await promised;
  controller.abort(new Error('lost'));
  await expect(running).rejects.toThrow('lost');
  await expect(settle(promised, controller)).rejects.toThrow('lost');
  expect(ended).toHaveBeenCalledOnce();
});
