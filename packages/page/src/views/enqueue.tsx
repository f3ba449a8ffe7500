/** The dialog that enqueues a job. */

import type { JSX } from 'preact';
import { link } from '../address.ts';
import { ownCommand } from '../api.ts';
import { delayOf } from '../delay.ts';
import { ask, type Values } from '../parts/dialog.tsx';
import { newRequestId } from '../request-id.ts';
import { tenantChoices, tenantFields } from '../tenants.ts';
import { t } from '../words.ts';

/** The input stays as it is written, so that long numbers keep all digits. */
export function checkedInput(input: string): string {
  const json = input.trim() || '{}';
  JSON.parse(json);
  if (!json.startsWith('{')) throw new Error(t('The input must be a JSON object, such as {"customer": "acme"}.'));
  return json;
}

function membersOf({ type = '', tenantId, input = '', id = '', delay = '' }: Values): string {
  const json = checkedInput(input);
  const others = { type: type.trim(), tenantId, id: id.trim(), delayMs: delayOf(delay.trim()) };
  return `${JSON.stringify(others).slice(1, -1)},"variables":${json}`;
}

function showRun({ processInstanceKey, repeated }: Readonly<Record<string, unknown>>): void {
  ask({
    title: t(repeated === true ? 'A run has this id already, so nothing was enqueued.' : 'The job is enqueued.'),
    preview: <RunLink processInstanceKey={String(processInstanceKey)} />,
  });
}

/** A link to the enqueued job's run. It closes its dialog, which would otherwise stay open over the new view. */
export function RunLink({ processInstanceKey }: { readonly processInstanceKey: string }): JSX.Element {
  return (
    <a class="go" href={link(`/runs/${processInstanceKey}`)} onClick={({ currentTarget }) => currentTarget.closest('dialog')?.close()}>
      {t('Open the run')}
    </a>
  );
}

/** `tenantIds`: those in which the type is known. */
export function askToEnqueue(tenantIds: readonly string[], type?: string): void {
  const choices = tenantChoices(tenantIds);
  let sent = { members: '', requestId: '' };
  ask({
    title: type === undefined ? t('Enqueue a job') : t('Enqueue {type}', { type }),
    preview: t('A worker of this type gets the job with this input. It runs by itself, outside of any other process.'),
    fields: [
      ...(type === undefined ? [{ name: 'type', label: t('Job type'), isRequired: true }] : []),
      ...tenantFields(choices),
      { name: 'input', label: t('Input as JSON'), value: '{}', isJson: true },
      { name: 'id', label: t('Id, which prevents a second run (optional)') },
      { name: 'delay', label: t('Delay, such as 30s, 15m or 2h (optional)') },
    ],
    button: t('Enqueue'),
    async run(values) {
      const members = membersOf({ type, tenantId: choices[0], ...values });
      if (members !== sent.members) sent = { members, requestId: newRequestId() };
      showRun(await ownCommand('/enqueued-jobs', `{${members},"requestId":"${sent.requestId}"}`));
    },
  });
}
