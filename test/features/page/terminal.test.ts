/** The commands that stand at the end of the views of the web page. */
import { expect, test } from 'vitest';
import { instancesCommand, searchText } from '../../../packages/page/src/terminal.ts';

test.each([
  [{}, 'millrace instances'],
  [{ process: 'order', state: 'incident', at: 'charge-card' }, 'millrace instances --process order --state incident --at charge-card'],
  [{ find: 'total=12' }, 'millrace instances --variable total=12'],
  [{ find: "name=O'Neil" }, `millrace instances --variable 'name="O'\\''Neil"'`],
  [{ find: 'order-17' }, 'millrace show order-17'],
  [{ find: 'order-17', state: 'running' }, undefined],
  [{ process: 'order', version: '2' }, undefined],
  [{ error: '4711' }, undefined],
])('%j is asked by %s', (query, command) => {
  expect(instancesCommand(query, undefined)).toBe(command);
});

test('an error with other numbers in each message is found by its longest part without one', () => {
  expect(searchText('order # is unknown to shop #')).toBe('is unknown to shop');
  expect(instancesCommand({ error: '4711' }, 'the bank is down')).toBe(`millrace instances --error 'the bank is down'`);
});
