/** Handlers learn that a client has read their responses. */
import { expect, onTestFinished, test } from 'vitest';
import { FLAG, FRAME } from './frame-types.ts';
import { RECEIPTS_MAX } from './receipts.ts';
import { openEchoServer } from './testing/echo-server.ts';
import { frame, message, RawClient } from './testing/raw-client.ts';

test('each answer to a ping confirms the responses before it, and few pings are open', async () => {
  const read: number[] = [];
  const awaited: (boolean | undefined)[] = [];
  const server = await openEchoServer({
    watch(call) {
      for (let index = 0; index <= RECEIPTS_MAX; index++) {
        call.write(Buffer.from('x'));
        awaited.push(call.whenRead?.(() => read.push(index)));
      }
    },
  });
  const client = new RawClient(server.address);
  onTestFinished(() => {
    client.close();
    return server.close();
  });
  client.call(message(''), { ':path': '/test.Echo/Watch' });
  const pings = () => client.frames.filter(({ type }) => type === FRAME.ping);
  await expect.poll(pings, { timeout: 10_000 }).toHaveLength(RECEIPTS_MAX);
  expect(awaited).toEqual([...Array<boolean>(RECEIPTS_MAX).fill(true), false]);
  expect(read).toEqual([]);
  client.send(
    ...pings()
      .slice(0, 2)
      .map(({ payload }) => frame(FRAME.ping, FLAG.ack, 0, payload)),
  );
  await expect.poll(() => read, { timeout: 10_000 }).toEqual([0, 1]);
});
