/** The generated services count the messages of a request while they decode it. */
import { expect, test } from 'vitest';
import { GatewayService } from './gen/gateway/gateway.ts';
import { JobsService } from './gen/millrace/v1/jobs.ts';

const refusal = expect.objectContaining({ code: 3, message: expect.stringContaining('at most 100000 items') });

test('a request with two million empty items is refused', () => {
  expect(() => JobsService.enqueueJobs.requestDeserialize(Buffer.alloc(4_000_000, Buffer.from([10, 0])))).toThrow(refusal);
});

test('items of nested lists count', () => {
  const { requestSerialize, requestDeserialize } = GatewayService.modifyProcessInstance;
  const request = { activateInstructions: [{ variableInstructions: Array(100_001).fill({}) }] };
  expect(() => requestDeserialize(requestSerialize(request as never))).toThrow(refusal);
});

test('a large batch within the limit is decoded whole', () => {
  const { requestSerialize, requestDeserialize } = JobsService.enqueueJobs;
  const items = Array.from({ length: 1_000 }, (_, index) => ({
    type: `type-${index}`,
    variables: 'x'.repeat(3_000),
    options: { attempts: 2 },
  }));
  expect(requestDeserialize(requestSerialize({ items } as never))).toMatchObject({ items });
});
