/** The tables of one instance: what happened, variables and jobs. */

import { Fragment, type JSX } from 'preact';
import { type EnvelopeSummary, withEnvelopeLabels } from '../../../broker/src/summaries/envelopes.ts';
import { setVariable } from '../actions.ts';
import { link } from '../address.ts';
import { type Item, search } from '../api.ts';
import type { Text } from '../chinese.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { ask, attempt } from '../parts/dialog.tsx';
import { StackTrace } from '../parts/explanation.tsx';
import { headOf, traceIn } from '../trace-in-message.ts';
import { useAnswer } from '../use-answer.ts';
import { clock, duration, t } from '../words.ts';
import type { Details } from './instance.tsx';
import { askForVariable } from './instance-actions.tsx';

const ENVELOPE_LABELS: Readonly<Record<EnvelopeSummary['form'], Text>> = {
  sealed: 'sealed for {subject}',
  stored: 'stored, {bytes} bytes',
  'sealed and stored': 'sealed for {subject} and stored, {bytes} bytes',
  binary: 'binary',
  cut: 'sealed or binary',
};

interface Props {
  readonly details: Details;
}

/** Says where an element was, as a part of the time of the whole instance. */
function Bar({
  from,
  to,
  span,
  kind,
}: {
  readonly from: number;
  readonly to: number;
  readonly span: number;
  readonly kind: string;
}): JSX.Element {
  const left = (from / span) * 99;
  return (
    <div class="bar">
      <i class={kind} style={{ left: `${left}%`, width: `${Math.max(0, ((to - from) / span) * 99)}%` }} />
    </div>
  );
}

/** The errors that stopped an element for a time. */
function Stops({ incidents }: { readonly incidents: Details['repaired'] }): JSX.Element {
  return (
    <>
      {incidents.map(({ incidentKey, errorMessage, errorType, creationTime, resolutionTime }) => (
        <tr key={incidentKey}>
          <td colSpan={4} title={errorMessage}>
            {t('Stopped from {from} to {to}: {error}', {
              from: clock(creationTime),
              to: clock(resolutionTime ?? creationTime),
              error: headOf(errorMessage) || errorType,
            })}
          </td>
        </tr>
      ))}
    </>
  );
}

export function Timeline({ details: { instance, elements, called, repaired } }: Props): JSX.Element {
  const startMs = Date.parse(instance.startDate);
  const endMs = instance.endDate === null ? Date.now() : Date.parse(instance.endDate);
  const span = Math.max(1, endMs - startMs);
  const callees = new Map(called.map((child) => [child.parentElementInstanceKey, child]));
  return (
    <section>
      <h2>{t('Timeline')}</h2>
      <table class="fixed">
        <thead>
          <tr>
            <th style="width:36%">{t('Element')}</th>
            <th class="time">{t('Started')}</th>
            <th class="number" style="width:76px">
              {t('Took')}
            </th>
            <th>
              <span class="hidden">{t('Timeline')}</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {elements
            .filter(({ type }) => type !== 'PROCESS')
            .map(({ elementInstanceKey, elementName, state, startDate, endDate, hasIncident }) => {
              const from = Date.parse(startDate);
              const to = endDate === null ? endMs : Date.parse(endDate);
              const child = callees.get(elementInstanceKey);
              return (
                <Fragment key={elementInstanceKey}>
                  <tr>
                    <td title={elementName}>
                      {elementName}
                      {child !== undefined && (
                        <>
                          {' '}
                          <a href={link(`/instances/${child.processInstanceKey}`)}>{t('called instance')}</a>
                        </>
                      )}
                    </td>
                    <td>{clock(startDate)}</td>
                    <td class={`number ${hasIncident ? 'bad' : ''}`}>{duration(to - from)}</td>
                    <td>
                      <Bar
                        from={from - startMs}
                        to={to - startMs}
                        span={span}
                        kind={hasIncident ? 'incident' : state === 'ACTIVE' ? 'active' : ''}
                      />
                    </td>
                  </tr>
                  <Stops incidents={repaired.filter((incident) => incident.elementInstanceKey === elementInstanceKey)} />
                </Fragment>
              );
            })}
        </tbody>
      </table>
    </section>
  );
}

/** Opens the dialog with the whole value: a search cuts long ones. */
async function askForValue({ variableKey, name, scopeKey, isTruncated, value }: Item<'variables'>): Promise<void> {
  const whole = isTruncated ? await search('variables', { filter: { variableKey }, fullValues: true }) : undefined;
  ask({
    title: t('Change {name}', { name }),
    preview: t('Running steps see the new value when they read it next. Jobs that a worker already has keep the old one.'),
    fields: [{ name: 'value', label: t('Value as JSON'), value: indented(whole?.items[0]?.value ?? value), isJson: true }],
    button: t('Save'),
    run: ({ value: json = '' }) => setVariable(scopeKey, name, json),
  });
}

/** Writes lists and objects in several lines, if that keeps all digits of their numbers. */
function indented(json: string): string {
  try {
    const value: unknown = JSON.parse(json);
    return JSON.stringify(value) === json.replace(/\s+(?=(?:[^"]*"[^"]*")*[^"]*$)/g, '') ? JSON.stringify(value, null, 2) : json;
  } catch {
    return json;
  }
}

/** A value of more characters may have a scroll bar, which the keyboard must reach. */
const SCROLLS_FROM_LENGTH = 100;

export function Variables({ details: { instance, variables, elements } }: Props): JSX.Element {
  const names = new Map(elements.map(({ elementInstanceKey, elementName }) => [elementInstanceKey, elementName]));
  // The variables of a step that has ended are history.
  const ended = new Set(elements.filter(({ state }) => state !== 'ACTIVE').map(({ elementInstanceKey }) => elementInstanceKey));
  return (
    <>
      {variables.length === 0 && <p class="dim">{t('It has no variables.')}</p>}
      {variables.length > 0 && (
        <table class="fixed">
          <thead>
            <tr>
              <th style="width:28%">{t('Name')}</th>
              <th>{t('Value')}</th>
              <th style="width:64px">
                <span class="hidden">{t('Action')}</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {variables.map((variable) => (
              <tr key={variable.variableKey}>
                <td title={variable.name}>
                  <code>{variable.name}</code>
                  {variable.scopeKey !== instance.processInstanceKey && (
                    <div class="dim">{t('only in {element}', { element: names.get(variable.scopeKey) ?? variable.scopeKey })}</div>
                  )}
                </td>
                <td>
                  <pre tabIndex={variable.value.length > SCROLLS_FROM_LENGTH ? 0 : undefined}>
                    {withEnvelopeLabels(variable.value, ({ form, ...facts }) => t(ENVELOPE_LABELS[form], facts))}
                    {variable.isTruncated ? '…' : ''}
                  </pre>
                </td>
                <td>
                  {(instance.state === 'ACTIVE' || instance.state === 'SUSPENDED') && !ended.has(variable.scopeKey) && (
                    <ActionButton
                      class="plain"
                      aria-label={`${t('Edit…')} ${variable.name}`}
                      onClick={() => attempt(askForValue(variable))}
                    >
                      {t('Edit…')}
                    </ActionButton>
                  )}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {(instance.state === 'ACTIVE' || instance.state === 'SUSPENDED') && (
        <p>
          <ActionButton class="plain" onClick={() => askForVariable(instance)}>
            {t('Add a variable…')}
          </ActionButton>
        </p>
      )}
    </>
  );
}

/** The last event of a job as people say it. */
const JOB_WORDS: Readonly<Record<Item<'jobs'>['state'], Text>> = {
  CREATED: 'waits',
  RETRIES_UPDATED: 'waits',
  TIMED_OUT: 'timed out, waiting again',
  COMPLETED: 'completed',
  FAILED: 'failed',
  CANCELED: 'cancelled',
  ERROR_THROWN: 'BPMN error',
  MIGRATED: 'waits',
};

/** Jobs of one instance whose stack traces are loaded. */
const TRACES_MAX = 100;

export function Jobs({ details: { instance, jobs } }: Props): JSX.Element {
  const { processInstanceKey } = instance;
  const { value } = useAnswer(processInstanceKey, () =>
    search('stackTraces', { filter: { processInstanceKey }, page: { limit: TRACES_MAX } }),
  );
  if (jobs.length === 0) return <p class="dim">{t('It has no jobs.')}</p>;
  return (
    <table class="fixed">
      <thead>
        <tr>
          <th>{t('Job type')}</th>
          <th style="width:96px">{t('Worker')}</th>
          <th class="time">{t('Last change')}</th>
          <th class="number" style="width:84px">
            {t('Retries left')}
          </th>
          <th style="width:30%">{t('Result')}</th>
        </tr>
      </thead>
      <tbody>
        {jobs.map(({ jobKey, type, worker, state, retries, deadline, errorMessage, lastUpdateTime, creationTime }) => {
          const word = t(JOB_WORDS[state] === 'waits' && deadline !== null ? 'activated' : JOB_WORDS[state]);
          const result = errorMessage === null || errorMessage === '' ? word : `${word}: ${headOf(errorMessage)}`;
          const trace = value?.items.find((one) => one.jobKey === jobKey)?.stackTrace ?? traceIn(errorMessage ?? '');
          return (
            <Fragment key={jobKey}>
              <tr class={trace === undefined ? '' : 'continued'}>
                <td title={type}>
                  <a href={link('/jobs', { type })}>
                    <code>{type}</code>
                  </a>
                </td>
                <td title={worker}>{worker}</td>
                <td>{clock(lastUpdateTime ?? creationTime)}</td>
                <td class="number">{retries}</td>
                <td title={result}>
                  <div class="lines">{result}</div>
                </td>
              </tr>
              {trace !== undefined && (
                <tr>
                  <td colSpan={5}>
                    <StackTrace text={trace} />
                  </td>
                </tr>
              )}
            </Fragment>
          );
        })}
      </tbody>
    </table>
  );
}
