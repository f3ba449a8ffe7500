/** What explains a failure: the stack trace of its job, or the conditions of its gateway. */
import type { JSX } from 'preact';
import type { GatewayCondition } from '../../../../broker/src/core/protocol/values/incident.ts';
import { type Item, search } from '../api.ts';
import type { Text } from '../chinese.ts';
import { traceIn } from '../trace-in-message.ts';
import { useAnswer } from '../use-answer.ts';
import { t } from '../words.ts';

export function StackTrace({ text, isOpen }: { readonly text: string | undefined; readonly isOpen?: boolean }): JSX.Element | null {
  if (text === undefined) return null;
  return (
    <details class="trace" open={isOpen === true}>
      <summary>{t('Stack trace')}</summary>
      <pre tabIndex={0}>{text}</pre>
    </details>
  );
}

/** The stack trace of the last failure of a job, if there is one. */
export function JobTrace({ jobKey, message }: { readonly jobKey: string; readonly message: string }): JSX.Element {
  const { value } = useAnswer(jobKey, () => search('stackTraces', { filter: { jobKey } }));
  return <StackTrace text={value?.items[0]?.stackTrace ?? traceIn(message)} isOpen />;
}

const RESULTS: Readonly<Record<GatewayCondition['result'], Text>> = {
  TRUE: 'true',
  FALSE: 'false',
  FAILED: 'failed',
  NOT_EVALUATED: 'not evaluated',
};

function Conditions({ incidentKey }: { readonly incidentKey: string }): JSX.Element | null {
  const found = useAnswer(incidentKey, () => search('gatewayConditions', { filter: { incidentKey } })).value?.items[0];
  if (found === undefined) return null;
  return (
    <table class="conditions">
      <caption>{t('Conditions, with the values at the time of the incident')}</caption>
      <thead>
        <tr>
          <th>{t('Leads to')}</th>
          <th>{t('Condition')}</th>
          <th>{t('Values')}</th>
          <th>{t('Result')}</th>
        </tr>
      </thead>
      <tbody>
        {(JSON.parse(found.conditions) as readonly GatewayCondition[]).map(({ flowId, target, expression, values, result }) => (
          <tr key={flowId}>
            <td>{target}</td>
            <td>
              <code>{expression}</code>
            </td>
            <td>
              {values.map(({ name, value }) => (
                <div key={name}>
                  <code>{value === '' ? name : `${name} = ${value}`}</code> {value === '' && <span class="warning">{t('is not set')}</span>}
                </div>
              ))}
            </td>
            <td class={result === 'FAILED' ? 'bad' : ''}>{t(RESULTS[result])}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Shows nothing where the broker knows no more than the message. */
export function Explanation({ incident }: { readonly incident: Item<'incidents'> }): JSX.Element | null {
  const { incidentKey, jobKey, errorType, errorMessage } = incident;
  if (jobKey === null) return <Conditions key={incidentKey} incidentKey={incidentKey} />;
  // With another error type, no failure of the job has caused the incident, so a stack trace would be that of an earlier attempt.
  return errorType.endsWith('_NO_RETRIES') ? <JobTrace key={jobKey} jobKey={jobKey} message={errorMessage} /> : null;
}
