/** What the tests of the outbox share: a row of each kind starts one instance, whose variable `n` says which row it was. */
import type { Client } from '@millrace/client';
import { outbox, type Queryable } from '@millrace/outbox';
import { straightProcess } from '../../bench/load/straight-process.ts';

export const WAIT = { timeout: 50_000, interval: 50 };

/** Instances of both processes end at once, so no running instance can hide a repeat. */
export async function deployProcesses(client: Client): Promise<void> {
  const byMessage = straightProcess('by-message', [])
    .toString()
    .replace('<bpmn:process', '<bpmn:message id="go" name="go" /><bpmn:process')
    .replace(
      /<bpmn:startEvent id="start"\s*\/>/,
      '<bpmn:startEvent id="start"><bpmn:messageEventDefinition messageRef="go" /></bpmn:startEvent>',
    );
  await client.deploy({ name: 'instant.bpmn', content: straightProcess('instant', []) });
  await client.deploy({ name: 'by-message.bpmn', content: Buffer.from(byMessage) });
}

/** The kinds take turns: an instance for 0, a message for 1, a job for 2. */
export function write(transaction: Queryable, n: number): Promise<string> {
  const [box, variables] = [outbox(transaction, { requireTransaction: false }), { n }];
  if (n % 3 === 0) return box.createInstance({ processId: 'instant', variables });
  return n % 3 === 1
    ? box.publishMessage({ name: 'go', variables })
    : box.enqueue('mail', variables, { onExhausted: n % 2 === 0 ? 'fail' : 'incident' });
}

/** The `n` of each instance, sorted. The broker must have one partition. */
export async function effects(client: Client): Promise<readonly number[]> {
  const { positions } = await client.createInstance({ processId: 'instant' });
  const found: number[] = [];
  const variables = client.variables.search({ filter: { name: 'n' }, pageSize: 1_000, after: positions });
  // A message leaves a second variable, in a scope that is no instance.
  for await (const { value, scopeKey, processInstanceKey } of variables)
    if (String(scopeKey) === processInstanceKey) found.push(Number(value));
  return found.sort((a, b) => a - b);
}
