/** A compressed list gives its items back. */
import { expect, test } from 'vitest';
import { ItemList } from './item-list.ts';
import { itemRecords } from './start-batch.ts';

test.each([0, 1_000, 5_001])('%i items keep their order and get their places', (length) => {
  const items = Array.from({ length }, (_, key) => ({
    itemKey: `${key}`,
    processInstanceKey: '1',
    processDefinitionId: '订单',
    tenantId: '',
  }));
  const list = new ItemList();
  for (const item of items) list.push(item);
  expect([list.length, [...list]]).toEqual([length, items]);
  expect([...itemRecords(list)].flat().filter(({ place, itemKey }) => BigInt(place) === itemKey)).toHaveLength(length);
});
