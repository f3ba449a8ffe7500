/** The records of one process instance. */
import { accepted } from '../../http/problem-document.ts';
import { type Operation, requesterOf } from '../operation.ts';
import { asker } from './ask.ts';

export const instanceRecords: Operation = {
  id: 'instanceRecords',
  method: 'GET',
  path: '/process-instances/{processInstanceKey}/records',
  summary: 'Returns the records of a process instance that are still in the log, the oldest first.',
  answer: { type: 'object' },
  run: async (request, _body, context) => {
    const instance = await asker(request, context, 'literal').get('processInstances', request.path['processInstanceKey'] ?? '');
    const found = accepted(await context.gateway.repairs.recordsOf(instance, requesterOf(request), request.signal));
    const { isComplete, lacksBeginning = false, hasMore = !isComplete, records } = found;
    return {
      body: `{"isComplete":${isComplete},"lacksBeginning":${lacksBeginning},"hasMore":${hasMore},"records":[${records.join(',')}]}`,
    };
  },
};
