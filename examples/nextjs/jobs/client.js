import { createClient, defineJob } from '@millrace/client';

export const sendMail = defineJob('send-mail');
// `next dev` loads this file again after a change.
export const client = (globalThis.millraceClient ??= createClient());
