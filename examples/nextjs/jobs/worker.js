import { drainOnSignal, worker } from '@millrace/worker';
import { sendMail } from './client.js';

// Routes are in other bundles: if one imported this file, it would start a second worker.
globalThis.millraceWorker = worker()
  .task(sendMail, async ({ variables: { to } }, { signal }) => {
    const response = await fetch(process.env.MAIL_URL, { method: 'POST', body: JSON.stringify({ to }), signal });
    if (!response.ok) throw new Error(`The mail service answered ${response.status}`);
    return response.json();
  })
  .run();

drainOnSignal(globalThis.millraceWorker, { deadline: '20s', passOn: true });
