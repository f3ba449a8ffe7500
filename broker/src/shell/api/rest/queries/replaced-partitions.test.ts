/** Reads that meet a partition which this broker or proxy does not have. */
import { expect, test, vi } from 'vitest';
import { partitionNumber } from '../../../../core/protocol/key.ts';
import type { QueryOptions, QueryProblem } from '../../../downstream/read-model/queries.ts';
import type { RestContext, RestRequest } from '../operation.ts';
import { read } from './ask.ts';

const STALE = { partitionId: partitionNumber(1, 2), position: 5n };
const CONTEXT = { readModel: {} } as RestContext;

function query(_readModel: unknown, { after = [] }: QueryOptions): Promise<object | QueryProblem> {
  return Promise.resolve(after.length > 0 ? { kind: 'invalid', problem: 'the position is of an unknown partition' } : { items: [] });
}

function requestWith(fields: Partial<RestRequest>): RestRequest {
  return { header: () => undefined, written: [], ...fields } as RestRequest;
}

test('a position that the connection remembers fails no query, and is forgotten', async () => {
  const forgetWritten = vi.fn<() => void>();
  expect(await read(requestWith({ written: [STALE], forgetWritten }), CONTEXT, query)).toEqual({ items: [] });
  expect(forgetWritten).toHaveBeenCalledOnce();
});

test('a position that the client has sent is refused', async () => {
  const request = requestWith({ header: () => `${STALE.partitionId}=${STALE.position}` });
  await expect(read(request, CONTEXT, query)).rejects.toThrow('unknown partition');
});
