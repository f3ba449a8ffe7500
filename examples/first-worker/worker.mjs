/**
 * The worker of docs/guide/first-process.md, word for word: it charges cards for the process in order.bpmn until
 * Ctrl-C or SIGTERM.
 */
import { BpmnError, drainOnSignal, worker } from '@millrace/worker';

const running = worker({ max: 8 })
  .task('charge-card', async (job) => {
    if (job.variables.total > 1000) throw new BpmnError('CARD_REFUSED');
    return { charged: job.variables.total };
  })
  .run();

drainOnSignal(running);
