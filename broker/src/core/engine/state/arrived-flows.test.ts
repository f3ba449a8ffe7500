/** Compares the index of taken flows with a plain search. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { ArrivedFlows } from './arrived-flows.ts';

test('an answer depends on the given list alone, whatever was asked before', () => {
  const all = Array.from({ length: 9 }, (_, index) => ({ targetId: `t${index % 3}`, flowId: `f${index}` }));
  const list = fc.oneof(fc.subarray(all), fc.shuffledSubarray(all), fc.subarray(all.map((flow) => ({ ...flow }))));
  fc.assert(
    fc.property(fc.array(fc.tuple(list, fc.constantFrom('t0', 't1', 't2'))), (questions) => {
      const index = new ArrivedFlows();
      for (const [flows, target] of questions)
        expect(index.at(flows, target)).toEqual(new Set(flows.filter(({ targetId }) => targetId === target).map(({ flowId }) => flowId)));
    }),
  );
});
