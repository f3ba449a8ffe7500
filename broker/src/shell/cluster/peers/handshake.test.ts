/** Both sides of a refused connection learn whose log differs from theirs. */
import { expect, test } from 'vitest';
import type { Connection } from '../../platform/network.ts';
import { Handshake, type HandshakeEnd } from './handshake.ts';
import { type Hello, PROTOCOL_VERSIONS } from './hello.ts';

function hello(member: string, changes: Partial<Hello>): Hello {
  const { min: protocolMin, max: protocolMax } = PROTOCOL_VERSIONS;
  return { member, address: `m${member}:1`, process: member, nonce: '00', protocolMin, protocolMax, mustMatch: { name: 'a' }, ...changes };
}

/** Runs a handshake, and returns its end at the dialer and at the acceptor. */
function endsOf(...hellos: readonly [Hello, Hello]): readonly (HandshakeEnd | undefined)[] {
  const ends: (HandshakeEnd | undefined)[] = [];
  const underWay: (readonly [to: number, message: Uint8Array])[] = [];
  const sides = hellos.map((own, side) => {
    const connection = { send: (message: Uint8Array) => void underWay.push([1 - side, message]), close: () => undefined };
    return new Handshake(connection as unknown as Connection, {
      own,
      secret: '',
      isDialer: side === 0,
      timers: { schedule: () => () => undefined },
      judge: () => 'accepted',
      ended: (end) => void (ends[side] = end),
    });
  });
  for (const [to, message] of underWay) sides[to]?.receive(message);
  return ends;
}

const own = hello('1', { provenance: { samples: { '1 4': 17 } } });
const otherLog = { provenance: { samples: { '1 4': 18 } } };

test('a refusal for different logs names the other member on both sides', () => {
  const reason = expect.stringMatching(/^a data folder belongs to another cluster: the logs of/);
  expect(endsOf(own, hello('2', otherLog))).toMatchObject([
    { kind: 'failed', reason, otherLogOf: '2' },
    { kind: 'failed', reason, otherLogOf: '1' },
  ]);
});

test.each([
  ['another identity', { provenance: { identity: 'b' } }],
  ['another name, whatever the logs', { ...otherLog, mustMatch: { name: 'b' } }],
  ['a name that reads like a refusal for logs', { mustMatch: { name: 'have different entries at the same positions' } }],
])('%s does not count as a different log', (_, changes) => {
  expect(endsOf(own, hello('2', changes))).toMatchObject([
    { kind: 'failed', otherLogOf: undefined },
    { kind: 'failed', otherLogOf: undefined },
  ]);
});
