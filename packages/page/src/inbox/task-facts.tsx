/** The name, the due date and the origin of a user task, as the inbox shows them in its list and above the form. */

import type { JSX } from 'preact';
import { brokerNowMs } from '../broker-clock.ts';
import { StateWord } from '../parts/state.tsx';
import { withTenants } from '../tenants.ts';
import { age, clock, duration, t } from '../words.ts';
import type { Task } from './tasks.ts';

/** A due date closer than this is shown as a warning, in milliseconds. */
const SOON_MS = 86_400_000;

export function nameOf({ name, elementId }: Task): string {
  return name ?? elementId;
}

/** A suspended task says so in place of its due date, because nobody can meet that. */
export function Due({ task: { dueDate, isSuspended } }: { readonly task: Task }): JSX.Element | null {
  if (isSuspended) return <StateWord state="suspended" />;
  if (dueDate === null) return null;
  const leftMs = Date.parse(dueDate) - brokerNowMs();
  return (
    <time class={`due ${leftMs < 0 ? 'late' : leftMs < SOON_MS ? 'soon' : ''}`} dateTime={dueDate} title={clock(dueDate)}>
      {leftMs < 0 ? t('{time} overdue', { time: age(dueDate) }) : t('Due in {time}', { time: duration(leftMs) })}
    </time>
  );
}

export function Origin({ task: { processName, processDefinitionId, tenantId, creationDate } }: { readonly task: Task }): JSX.Element {
  return (
    <span class="dim origin">
      {withTenants(processName ?? processDefinitionId, tenantId)} · {t('waiting for {time}', { time: age(creationDate) })}
    </span>
  );
}
