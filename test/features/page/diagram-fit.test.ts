/** The size of a diagram, and the part of it that is seen. */
import { expect, test } from 'vitest';
import { fitted } from '../../../packages/page/src/parts/diagram-fit.ts';

const room = { width: 1_040, heightMax: 500 };
const box = (width: number, height: number, x = 0) => ({ x, y: 0, width, height });

test('a diagram fills the width, and gets the height that it needs', () => {
  expect(fitted(box(1_000, 300), room, box(10, 10))).toEqual({
    height: 340,
    view: { x: -20, y: -20, width: 1_040, height: 340 },
    isPartial: false,
  });
});

test('a large one stays readable around its focus, without emptiness beside it, until all of it is asked for', () => {
  const large = box(5_000, 300);
  expect(fitted(large, room, box(100, 80, 2_950))).toMatchObject({ view: { x: 2_350, width: 1_300 }, isPartial: true });
  expect(fitted(large, room, box(100, 80)).view.x).toBe(-25);
  expect(fitted(large, room)).toMatchObject({ view: { width: 5_200 }, isPartial: false });
});
