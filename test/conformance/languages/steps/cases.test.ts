/** The files of transitions cover the step machine. */
import { expect, it } from 'vitest';
import { readCases, readTransitions } from './cases.ts';

it('has a case for each transition, and a transition for each case', () => {
  expect(new Set(readCases().map(({ transition }) => transition))).toEqual(new Set(readTransitions()));
});
