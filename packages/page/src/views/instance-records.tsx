/** The records of one instance as they are in the log, and the instances that it called. */
import type { JSX } from 'preact';
import { recordsOf } from '../api.ts';
import { InstanceTable, withPlaces } from '../parts/instance-table.tsx';
import { Pending } from '../parts/pending.tsx';
import { useAnswer } from '../use-answer.ts';
import { clock, t } from '../words.ts';
import type { Details } from './instance-data.ts';

interface Props {
  readonly details: Details;
}

export function Records({ details: { instance } }: Props): JSX.Element {
  const { value, problem } = useAnswer(instance.processInstanceKey, () => recordsOf(instance.processInstanceKey));
  if (value === undefined) return <Pending problem={problem} />;
  return (
    <>
      {value.lacksBeginning && (
        <p class="dim">{t('The first records are missing: the log was compacted since, or began anew with a restore or promotion.')}</p>
      )}
      {value.records.map((record) => (
        <details key={record.position} class="record">
          <summary>
            <span class="dim">{clock(record.timestamp)}</span> {record.valueType} <b>{record.intent}</b>
            {record.recordType === 'EVENT' ? '' : ` ${t(record.recordType === 'COMMAND' ? 'command' : 'rejection')}`}
          </summary>
          <pre>{JSON.stringify(record, null, 2)}</pre>
        </details>
      ))}
      {value.hasMore && <p class="dim">{t('There are more; `millrace log print` shows all.')}</p>}
    </>
  );
}

export function Called({ details: { called } }: Props): JSX.Element {
  const { value } = useAnswer(JSON.stringify(called), () => withPlaces(called));
  if (called.length === 0) return <p class="dim">{t('It has called no other instance.')}</p>;
  return <InstanceTable instances={value ?? []} />;
}
