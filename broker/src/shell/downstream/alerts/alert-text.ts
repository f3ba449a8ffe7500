/** Writes alerts as one chat message. */

/** Slack advises at most 4,000 characters, and Discord takes 2,000. */
const TEXT_LENGTH_MAX = 1_900;
const NAME_LENGTH_MAX = 60;
const ERROR_LENGTH_MAX = 200;
const ZERO_WIDTH_SPACE = '\u200b';
const LOOKALIKES: Readonly<Record<string, string>> = { '<': '‹', '>': '›', '&': '＆', '`': "'", '\\': '∖' };

/** Things of one kind that have gone wrong in the same way. */
export interface Alert {
  readonly kind: 'incident' | 'no-worker' | 'schedule' | 'failing' | 'failed' | 'unread';
  /** The process, the job type or the schedule. */
  readonly name: string;
  readonly tenantId: string;
  readonly elementId?: string;
  readonly error?: string;
  /** Incidents, waiting or retrying jobs, or runs that failed, did not start or left messages unread. */
  readonly count: number;
}

/** `uncounted`: alerts for which the queue had no room. */
export function alertText(alerts: readonly Alert[], uncounted: number): string {
  // Incidents come last: there may be many groups of them.
  const sorted = alerts.toSorted((a, b) => Number(a.kind === 'incident') - Number(b.kind === 'incident') || b.count - a.count);
  let text = 'Millrace';
  let left = uncounted + alerts.length;
  for (const alert of inTurns(sorted)) {
    const line = `\n• ${lineOf(alert)}`;
    if (text.length + line.length > TEXT_LENGTH_MAX) break;
    text += line;
    left--;
  }
  return left === 0 ? text : `${text}\n… and ${left} more`;
}

/** What an alert is about: a process, a job type or a schedule. */
export function sourceOf({ kind, tenantId, name }: Alert): string {
  return JSON.stringify([kind, tenantId, name]);
}

/** Orders alerts round-robin by source, so that one noisy process, job type or schedule cannot fill the whole message. */
function inTurns(alerts: readonly Alert[]): readonly Alert[] {
  const counts = new Map<string, number>();
  const turns: Alert[][] = [];
  for (const alert of alerts) {
    const turn = counts.get(sourceOf(alert)) ?? 0;
    counts.set(sourceOf(alert), turn + 1);
    (turns[turn] ??= []).push(alert);
  }
  return turns.flat();
}

function lineOf({ kind, name, tenantId, elementId = '', error = '', count }: Alert): string {
  const subject = quoted(name, NAME_LENGTH_MAX) + (tenantId === '<default>' ? '' : ` of tenant ${quoted(tenantId, NAME_LENGTH_MAX)}`);
  const counted = (noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
  if (kind === 'no-worker') return `No worker for ${subject}: ${counted('job')} waiting`;
  if (kind === 'unread') return `${counted('run')} of ${subject} completed with unread messages`;
  const cause = quoted(error, ERROR_LENGTH_MAX);
  if (kind === 'failing') return `${subject} keeps failing, with ${counted('job')} to retry: ${cause}`;
  if (kind === 'failed') return `${counted('run')} of ${subject} failed: ${cause}`;
  if (kind === 'schedule') return `${counted('run')} of the schedule ${subject} did not start: ${cause}`;
  return `${counted('incident')} in ${subject} at ${quoted(elementId, NAME_LENGTH_MAX)}: ${cause}`;
}

/**
 * Quotes untrusted text so that a chat does not interpret it. Chats differ in their escapes, so markup characters are replaced with
 * lookalikes. Some chats find mentions and links even inside code quotes, so an invisible character splits those.
 */
function quoted(text: string, lengthMax: number): string {
  const cut = text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text;
  const inert = cut
    .replace(/[\p{Cc}\p{Cf}\p{Cs}\s]+/gu, ' ')
    .replace(/[<>&`\\]/g, (character) => LOOKALIKES[character] ?? '')
    .replace(/[@#.:\]](?=\S)/g, `$&${ZERO_WIDTH_SPACE}`);
  return `\`${inert.trim() || '-'}\``;
}
