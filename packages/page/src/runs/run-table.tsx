/** A table of runs (enqueued jobs). On a phone, each is a block. */
import type { JSX } from 'preact';
import { StateWord } from '../parts/state.tsx';
import { Row } from '../parts/table.tsx';
import { headOf } from '../trace-in-message.ts';
import { clock, count, t } from '../words.ts';
import { attemptOf, nameOfRun, type Run, runsAddress, STATE_WORDS } from './selection.ts';
import './runs.css';

export function Tags({ run: { tags, tenantId } }: { readonly run: Run }): JSX.Element {
  return (
    <span class="run-tags">
      {tags.map((tag) => (
        <a key={tag} href={runsAddress({ tenantId, tags: [tag] })}>
          {tag}
        </a>
      ))}
    </span>
  );
}

function noteOf({ state, dueDate, errorMessage, done, of, progressMessage }: Run): string {
  if (state === 'DELAYED' && dueDate !== null) return t('due at {time}', { time: clock(dueDate) });
  const progress = [
    [done, of]
      .filter((part) => part !== null)
      .map(count)
      .join(' / '),
    progressMessage,
  ]
    .join(' ')
    .trim();
  return state === 'COMPLETED' ? '' : (state === 'RUNNING' && progress) || headOf(errorMessage ?? '');
}

interface Choice {
  readonly keys: ReadonlySet<string>;
  set(keys: ReadonlySet<string>): void;
}

function Tick({ label, runs, choice }: { readonly label: string; readonly runs: readonly Run[]; readonly choice: Choice }): JSX.Element {
  const keys = runs.map(({ processInstanceKey }) => processInstanceKey);
  const isChecked = keys.every((key) => choice.keys.has(key));
  const toggle = (): void =>
    choice.set(new Set(isChecked ? [...choice.keys].filter((key) => !keys.includes(key)) : [...choice.keys, ...keys]));
  return (
    <label>
      <input type="checkbox" checked={isChecked} onChange={toggle} />
      <span class="hidden">{label}</span>
    </label>
  );
}

export function RunTable({ runs, choice }: { readonly runs: readonly Run[]; readonly choice?: Choice | undefined }): JSX.Element {
  return (
    <table class="fixed run-table">
      <thead>
        <tr>
          {choice && (
            <th class="tick">
              <Tick label={t('Select all listed runs')} runs={runs} choice={choice} />
            </th>
          )}
          <th style="width:17%">{t('Run')}</th>
          <th class="wide" style="width:110px">
            {t('State')}
          </th>
          <th class="wide" style="width:13%">
            {t('Job type')}
          </th>
          <th class="wide">{t('Progress or error')}</th>
          <th class="wide" style="width:13%">
            {t('Tags')}
          </th>
          <th class="number wide" style="width:64px">
            {t('Attempt')}
          </th>
          <th class="wide time">{t('Enqueued')}</th>
        </tr>
      </thead>
      <tbody>
        {runs.map((run) => {
          const [to, name, note] = [`/runs/${run.processInstanceKey}`, nameOfRun(run), noteOf(run)];
          return (
            <Row key={to} to={to}>
              {choice && (
                <td class="tick">
                  <Tick label={t('Select {name}', { name })} runs={[run]} choice={choice} />
                </td>
              )}
              <td class="run-name" title={name}>
                <a href={to} tabIndex={-1}>
                  {name}
                </a>
              </td>
              <td>
                <StateWord state={STATE_WORDS[run.state]} />
              </td>
              <td title={run.type}>{run.type}</td>
              <td class="run-note" title={note}>
                {note}
              </td>
              <td class="run-note">
                <Tags run={run} />
              </td>
              <td class="number wide">{count(attemptOf(run))}</td>
              <td class="dim">{clock(run.startDate)}</td>
            </Row>
          );
        })}
      </tbody>
    </table>
  );
}
