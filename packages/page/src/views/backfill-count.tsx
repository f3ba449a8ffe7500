/**
 * A live preview in the dialog of a backfill, which starts a schedule's past occurrences: it counts the occurrences between the two dates
 * while they are edited.
 */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { isProblem } from '../../../../broker/src/core/protocol/problem.ts';
import { brokerNowMs } from '../broker-clock.ts';
import type { Schedule } from '../schedules.ts';
import { t } from '../words.ts';

/** The broker refuses a backfill with more occurrences. */
const TIMES_MAX = 1_000;

/** Undefined if this browser lacks the time zone of the schedule. */
async function timesIn({ cron = '', timeZone = '', everyMs = 0, startAt, endAt }: Schedule, span: FormData): Promise<number | undefined> {
  const { firstTimes, recurrenceOf } = await import('../../../../broker/src/core/model/time/recurrence.ts');
  const msOf = (time: unknown): number => (typeof time === 'string' ? Date.parse(time) : 0);
  const next = recurrenceOf({ cron, timeZone, everyMs, startAtMs: msOf(startAt), endAtMs: msOf(endAt) });
  const [fromMs, toMs] = [msOf(span.get('from')), Math.min(msOf(span.get('to')), brokerNowMs())];
  if (isProblem(next)) return undefined;
  return fromMs <= toMs ? firstTimes(next, fromMs, toMs, TIMES_MAX + 1).length : 0;
}

/** It belongs into a form with the fields `from` and `to`. */
export function BackfillCount({ schedule }: { readonly schedule: Schedule }): JSX.Element {
  const output = useRef<HTMLOutputElement>(null);
  const [n, setCount] = useState<number>();
  useEffect(() => {
    const form = output.current?.form;
    const count = (): void => void timesIn(schedule, new FormData(form ?? undefined)).then(setCount);
    count();
    form?.addEventListener('input', count);
    return () => form?.removeEventListener('input', count);
  }, [schedule]);
  const text =
    n !== undefined && n > TIMES_MAX ? 'This span has more than {n} times. Backfill it in parts.' : 'This starts up to {n} runs.';
  return (
    <p>
      <output ref={output}>{n !== undefined && t(text, { n: Math.min(n, TIMES_MAX) })}</output>
    </p>
  );
}
