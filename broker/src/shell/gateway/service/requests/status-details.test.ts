/** Typed reasons on the wire and in the log, and beside builds that know only texts. */
import { fromJSON } from '@grpc/proto-loader';
import { describe, expect, it } from 'vitest';
import { verdict } from '../../../../core/protocol/claim.ts';
import type { FleetList } from '../../../../core/protocol/fleet-list.ts';
import { noCreates, notHome } from '../../../../core/protocol/fleet-refusals.ts';
import { reasonOfText } from '../../../../core/protocol/legacy-texts.ts';
import { redirection } from '../../../../core/protocol/redirection.ts';
import { status } from '../../../../core/protocol/status.ts';
import { pausedProblem } from '../../fleet/remedies.ts';
import { refuse, rejected } from './refusal.ts';
import { receivedRefusal, statusDetails } from './status-details.ts';

const field = (id: number, type: string, more: object = {}): { id: number; type: string } => ({ id, type, ...more });
/** The standard messages, for a decoder that is not ours. */
const messages = {
  Status: { fields: { code: field(1, 'int32'), message: field(2, 'string'), details: field(3, 'Any', { rule: 'repeated' }) } },
  Any: { fields: { typeUrl: field(1, 'string'), value: field(2, 'bytes') } },
  ErrorInfo: { fields: { reason: field(1, 'string'), domain: field(2, 'string'), metadata: field(3, 'string', { keyType: 'string' }) } },
  RetryInfo: { fields: { retryDelay: field(1, 'Duration') } },
  Duration: { fields: { seconds: field(1, 'int64'), nanos: field(2, 'int32') } },
};
const types = fromJSON({ nested: messages }, { longs: Number }) as unknown as Record<string, { deserialize(bytes: Buffer): unknown }>;

const tooFast = refuse(status.RESOURCE_EXHAUSTED, 'slow down', { name: 'RATE_LIMITED', retryAfterMs: 61_250 });

describe('status details', () => {
  it('are the standard messages', () => {
    const bytes = statusDetails(tooFast, 'slow down') as Buffer;
    const decoded: unknown = types['Status']?.deserialize(bytes);
    const { details, ...rest } = decoded as { details: { typeUrl: string; value: Buffer }[] };
    expect(rest).toEqual({ code: 8, message: 'slow down' });
    expect(details.map(({ typeUrl, value }) => types[typeUrl.replace('type.googleapis.com/google.rpc.', '')]?.deserialize(value))).toEqual([
      { reason: 'RATE_LIMITED', domain: 'millrace.dev', metadata: { retryAfterMs: '61250' } },
      { retryDelay: { seconds: 61, nanos: 250_000_000 } },
    ]);
  });

  it('count before the text', () => {
    const { problem } = noCreates(1, 'is draining');
    expect(receivedRefusal(tooFast.code, problem, statusDetails(tooFast))).toEqual({ ...tooFast, problem });
  });

  it('are ignored if they are damaged or of another product', () => {
    const bytes = statusDetails(tooFast) as Buffer;
    const foreign = Buffer.from(bytes.toString('latin1').replace('millrace.dev', 'examples.org'), 'latin1');
    for (const details of [bytes.subarray(0, 20), foreign, Buffer.from([0xff]), Buffer.alloc(0)])
      expect(receivedRefusal(8, 'slow down', details)).toEqual({ code: 8, problem: 'slow down' });
  });
});

describe('a refusal without details', () => {
  const verdicts = (['notHeld', 'locked', 'needsOwner', 'oldEra', 'newEra', 'undecided'] as const).map((name) => verdict(name));
  const list = { homeId: 2, clusters: [] } as unknown as FleetList;

  it.each([...verdicts, redirection(7), noCreates(1, 'is draining'), notHome(1, list)])('has $reason.name by its text', (rejection) => {
    const { code, problem } = rejected('CREATE', rejection.type, rejection.problem);
    expect(rejection.reason).toMatchObject(receivedRefusal(code, problem, undefined).reason ?? { name: 'none' });
    // A user may give a process such a name.
    const quoting = rejected('CANCEL', 'INVALID_STATE', `Expected to cancel '${rejection.problem}', but it has ended`);
    expect(reasonOfText(quoting.problem)).toBeUndefined();
  });

  it('says by its text that a cluster is paused', () => {
    expect(reasonOfText(pausedProblem('host:1'))).toEqual({ name: 'PAUSED' });
  });
});
