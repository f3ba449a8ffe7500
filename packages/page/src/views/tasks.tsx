/** User tasks: who can do them, and the form that completes one. */

import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { assignUserTask } from '../actions.ts';
import { go, link, type Query } from '../address.ts';
import { type Filter, type Item, type Page, search } from '../api.ts';
import { brokerNowMs } from '../broker-clock.ts';
import { titleOf } from '../instances.ts';
import { OPEN_TASK } from '../open-task.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { SameCommand } from '../parts/command.tsx';
import { ask } from '../parts/dialog.tsx';
import { Pending } from '../parts/pending.tsx';
import { StateWord } from '../parts/state.tsx';
import { Row } from '../parts/table.tsx';
import { TaskForm } from '../parts/task-form.tsx';
import { TimeFilter } from '../parts/time-filter.tsx';
import { may, mayWorkOn } from '../permissions.ts';
import { withTenants } from '../tenants.ts';
import { terminalCommand } from '../terminal.ts';
import { timeCondition } from '../time-window.ts';
import { useAnswer } from '../use-answer.ts';
import { useKept } from '../use-chosen.ts';
import { clock, t } from '../words.ts';
import './tasks.css';

/** A task with the name of its instance. */
type Task = Item<'userTasks'> & { readonly instance: string; readonly isSuspended: boolean };

/** Tasks that are listed, the most urgent first. */
const TASKS_MAX = 200;

const FILTERS = ['who', 'process', 'from', 'to'] as const;

function isFiltered(query: Query): boolean {
  return FILTERS.some((name) => query[name] !== undefined);
}

function peopleOf({ assignee, candidateUsers, candidateGroups }: Task): string {
  return assignee ?? [...candidateUsers, ...candidateGroups].join(', ');
}

function filterOf(query: Query): Filter<'userTasks'> {
  const { who, process } = query;
  return {
    state: OPEN_TASK,
    creationDate: timeCondition(query),
    ...(process === undefined ? {} : { processDefinitionId: process }),
    ...(who === undefined ? {} : { $or: [{ assignee: who }, { candidateUser: who }, { candidateGroup: who }] }),
  };
}

function askToAssign({ userTaskKey, assignee, name, elementId }: Task): void {
  ask({
    title: t('Assign {task}', { task: name ?? elementId }),
    fields: [{ name: 'assignee', label: t('Assignee; leave empty to unassign'), value: assignee ?? '' }],
    button: t('Assign'),
    run: ({ assignee: to = '' }) => assignUserTask(userTaskKey, to.trim()),
  });
}

function TaskPanel({ task, onCompleted }: { readonly task: Task; readonly onCompleted: () => void }): JSX.Element {
  const { name, elementId, processInstanceKey, processName, processDefinitionId, dueDate, instance } = task;
  const people = peopleOf(task);
  return (
    <aside class="panel" aria-label={name ?? elementId}>
      <h2>{name ?? elementId}</h2>
      <dl>
        <dt>{t('Process')}</dt>
        <dd>
          {withTenants(processName ?? processDefinitionId, task.tenantId)},{' '}
          <a href={link(`/instances/${processInstanceKey}`)}>{instance}</a>
        </dd>
        <dt>{t('For')}</dt>
        <dd>
          {people === '' ? t('everybody') : people}{' '}
          <ActionButton allowed={may('operate', task)} class="plain" onClick={() => askToAssign(task)}>
            {t('Assign…')}
          </ActionButton>
        </dd>
        {dueDate !== null && <dt>{t('Due')}</dt>}
        {dueDate !== null && <dd class={Date.parse(dueDate) < brokerNowMs() ? 'warning' : ''}>{clock(dueDate)}</dd>}
      </dl>
      {task.isSuspended && <p class="warning">{t('Its instance is suspended. The task can be completed when that is resumed.')}</p>}
      {mayWorkOn(task) && <TaskForm task={task} isSuspended={task.isSuspended} onCompleted={onCompleted} />}
    </aside>
  );
}

function Filters({ query }: { readonly query: Query }): JSX.Element {
  const set = (changed: Query): void => go(link('/tasks', { ...query, task: undefined, ...changed }));
  return (
    <div class="filters">
      <label>
        {t('Person or group')}
        <input type="search" value={query['who'] ?? ''} onChange={({ currentTarget }) => set({ who: currentTarget.value.trim() })} />
      </label>
      <TimeFilter label={t('Created')} query={query} set={set} />
      {isFiltered(query) && <a href="/tasks">{t('Clear')}</a>}
    </div>
  );
}

function TaskRows({
  tasks,
  chosen,
  query,
}: {
  readonly tasks: readonly Task[];
  readonly chosen: Task | undefined;
  readonly query: Query;
}): JSX.Element {
  return (
    <table class="fixed">
      <thead>
        <tr>
          <th>{t('Task')}</th>
          <th>{t('Instance')}</th>
          <th class="wide">{t('Process')}</th>
          <th class="wide">{t('For')}</th>
          <th class="time">{t('Since')}</th>
          <th class="wide time">{t('Due')}</th>
        </tr>
      </thead>
      <tbody>
        {tasks.map((task) => (
          <Row key={task.userTaskKey} to={link('/tasks', { ...query, task: task.userTaskKey })} isSelected={task === chosen}>
            <td>{task.name ?? task.elementId}</td>
            <td>
              {task.instance} {task.isSuspended && <StateWord state="suspended" />}
            </td>
            <td class="wide">{withTenants(task.processName ?? task.processDefinitionId, task.tenantId)}</td>
            <td class="wide">{peopleOf(task)}</td>
            <td>{clock(task.creationDate)}</td>
            <td class="wide">{task.dueDate === null ? '' : clock(task.dueDate)}</td>
          </Row>
        ))}
      </tbody>
    </table>
  );
}

async function tasksOf(query: Query): Promise<Omit<Page<'userTasks'>, 'items'> & { readonly items: readonly Task[] }> {
  const found = await search('userTasks', {
    filter: filterOf(query),
    sort: [{ field: 'priority', order: 'DESC' }, { field: 'creationDate' }],
    page: { limit: TASKS_MAX },
  });
  const keys = [...new Set(found.items.map(({ processInstanceKey }) => processInstanceKey))];
  const instances =
    keys.length === 0
      ? { items: [] }
      : await search('processInstances', { filter: { processInstanceKey: { $in: keys } }, page: { limit: TASKS_MAX } });
  const titles = new Map(instances.items.map((instance) => [instance.processInstanceKey, titleOf(instance)]));
  const suspended = new Set(instances.items.filter(({ state }) => state === 'SUSPENDED').map((one) => one.processInstanceKey));
  return {
    ...found,
    items: found.items.map((task) => ({
      ...task,
      instance: titles.get(task.processInstanceKey) ?? task.processInstanceKey,
      isSuspended: suspended.has(task.processInstanceKey),
    })),
  };
}

export function Tasks({ query }: { readonly query: Query }): JSX.Element {
  const list = JSON.stringify(FILTERS.map((name) => query[name]));
  const { known: value, problem } = useAnswer(list, async () => ({ ...(await tasksOf(query)), list }));
  // After a change of the filters, the old answer stays for a moment. So the choice follows the filters of the answer, not those of the
  // URL.
  const { item: chosen, isGone } = useKept(value?.items ?? [], ({ userTaskKey }) => userTaskKey, query['task'], value?.list ?? list);
  const [completed, setCompleted] = useState<string>();
  const side = useRef<HTMLDivElement>(null);
  useEffect(() => {
    // On a narrow screen the form is not beside the list, so scroll to it.
    const panel = side.current?.querySelector('aside');
    if (query['task'] !== undefined && panel && getComputedStyle(panel).position !== 'sticky') panel.scrollIntoView();
  }, [query]);
  if (value === undefined) return <Pending problem={problem} />;
  const done = chosen !== undefined && chosen.userTaskKey === completed ? (chosen.name ?? chosen.elementId) : undefined;
  const none = t(isFiltered(query) ? 'No open task matches these filters.' : 'There are no open tasks.');
  return (
    <>
      <h1>{value.totalItems === 0 ? none : t('{n} tasks are open', { n: value.totalItems })}</h1>
      <Filters query={query} />
      {problem !== undefined && (
        <p class="bad" role="alert">
          {t('The broker returned no result.')} {problem}
        </p>
      )}
      {value.items.length === 0 && (
        <p class="empty">
          {t(isFiltered(query) ? 'Change the filters, or clear them.' : 'A task appears here when an instance reaches a user task.')}
        </p>
      )}
      {value.items.length > 0 && (
        <div ref={side} class={`side tasks ${query['task'] === undefined ? '' : 'has-choice'}`}>
          <div>
            <TaskRows tasks={value.items} chosen={chosen} query={query} />
            {value.totalItems > TASKS_MAX && (
              <p class="dim">{t('These are the first {n}. Name a person or a group to see others.', { n: TASKS_MAX })}</p>
            )}
          </div>
          {isGone || chosen === undefined ? (
            <aside class="panel" aria-label={t('Task')}>
              <p role="status">
                {done === undefined
                  ? t('The chosen task is not in this list any more. Choose the next one.')
                  : t('You completed {task}. Choose the next task.', { task: done })}
              </p>
            </aside>
          ) : (
            <TaskPanel key={chosen.userTaskKey} task={chosen} onCompleted={() => setCompleted(chosen.userTaskKey)} />
          )}
        </div>
      )}
      {!isFiltered(query) && <SameCommand text={terminalCommand(['tasks'])} />}
    </>
  );
}
