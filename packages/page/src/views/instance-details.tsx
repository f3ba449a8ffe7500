/** The tables of one instance: variables and jobs. */

import { Fragment, type JSX } from 'preact';
import { setVariable } from '../actions.ts';
import { link } from '../address.ts';
import { type Item, search } from '../api.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { ask, attempt } from '../parts/dialog.tsx';
import { StackTrace } from '../parts/explanation.tsx';
import { indented, Json } from '../parts/json.tsx';
import { stateOfJob } from '../parts/state.tsx';
import { may } from '../permissions.ts';
import { headOf, traceIn } from '../trace-in-message.ts';
import { useAnswer } from '../use-answer.ts';
import { clock, t } from '../words.ts';
import { askForVariable } from './instance-actions.tsx';
import type { Details } from './instance-data.ts';

interface Props {
  readonly details: Details;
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

export function Variables({ details: { instance, variables, elements, isCut } }: Props): JSX.Element {
  const names = new Map(elements.map(({ elementInstanceKey, elementName }) => [elementInstanceKey, elementName]));
  // The local variables of an element that has ended can no longer be edited.
  const ended = new Set(elements.filter(({ state }) => state !== 'ACTIVE').map(({ elementInstanceKey }) => elementInstanceKey));
  return (
    <>
      {variables.length === 0 && <p class="dim">{t('It has no variables.')}</p>}
      {isCut.variables && <p class="dim">{t('Not all variables are listed. A row of the timeline has those of its element.')}</p>}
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
                  <Json text={variable.value} isCut={variable.isTruncated} />
                </td>
                <td>
                  {(instance.state === 'ACTIVE' || instance.state === 'SUSPENDED') && !ended.has(variable.scopeKey) && (
                    <ActionButton
                      allowed={may('operate', instance)}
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
          <ActionButton allowed={may('operate', instance)} class="plain" onClick={() => askForVariable(instance)}>
            {t('Add a variable…')}
          </ActionButton>
        </p>
      )}
    </>
  );
}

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
        {jobs.map((job) => {
          const { jobKey, type, worker, state, retries, errorMessage, lastUpdateTime, creationTime } = job;
          const word = t(state === 'ERROR_THROWN' ? 'BPMN error' : stateOfJob(job));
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
