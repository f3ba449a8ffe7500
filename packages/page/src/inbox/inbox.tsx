/** The person's tasks and those of their groups. A phone shows either the list or one task, a wide screen both. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { address, go, link } from '../address.ts';
import { Pending } from '../parts/pending.tsx';
import { useAnswer } from '../use-answer.ts';
import { count, t } from '../words.ts';
import { OneTask } from './one-task.tsx';
import { Due, nameOf, Origin } from './task-facts.tsx';
import { listsOf, type Member, type Task, type TaskList } from './tasks.ts';

const LISTS = {
  mine: { name: 'Mine', empty: 'Nothing is assigned to you.', hint: 'Claim a task under “My groups”, and it appears here.' },
  groups: { name: 'My groups', empty: 'Nothing waits for your groups.', hint: 'New tasks appear here by themselves.' },
} as const;

type ListName = keyof typeof LISTS;

function Cards({
  name,
  list,
  chosen,
}: {
  readonly name: ListName;
  readonly list: TaskList;
  readonly chosen: string | undefined;
}): JSX.Element {
  if (list.items.length === 0)
    return (
      <div class="empty">
        <svg viewBox="0 0 24 24" aria-hidden="true">
          <path d="M3 13l3-8h12l3 8v6H3zM3 13h5l1.5 3h5l1.5-3h5" />
        </svg>
        <h2>{t(LISTS[name].empty)}</h2>
        <p>{t(LISTS[name].hint)}</p>
      </div>
    );
  return (
    <ul>
      {list.items.map((task) => (
        <li key={task.userTaskKey}>
          <a class="card" href={link(`/inbox/${task.userTaskKey}`, { list: name })} aria-current={task.userTaskKey === chosen || undefined}>
            <b>{task.businessId ?? nameOf(task)}</b>
            <Due task={task} />
            {task.businessId !== null && <span class="what">{nameOf(task)}</span>}
            <Origin task={task} />
          </a>
        </li>
      ))}
      {list.total > list.items.length && <li class="dim">{t('These are the {n} most urgent.', { n: list.items.length })}</li>}
    </ul>
  );
}

export function Inbox({ member }: { readonly member: Member }): JSX.Element {
  const { path, query } = address.value;
  const chosen = path[1];
  const { value: lists, problem } = useAnswer(JSON.stringify(member), () => listsOf(member));
  const [completed, setCompleted] = useState<{ readonly task: Task; readonly at: object }>();
  const usual = lists?.mine.total === 0 && lists.groups.total > 0 ? 'groups' : 'mine';
  const shown = query['list'] === 'mine' || query['list'] === 'groups' ? query['list'] : usual;
  const back = link('/inbox', { list: shown });
  const onCompleted = (task: Task): void => {
    go(back);
    setCompleted({ task, at: address.value });
  };
  const done = completed?.at === address.value ? completed.task : undefined;
  return (
    <div class={`inbox-columns ${chosen === undefined ? '' : 'has-task'}`}>
      <h1>{t('Inbox')}</h1>
      <section class="inbox-list" aria-label={t('Tasks')}>
        <nav class="segments" aria-label={t('Tasks')}>
          {(['mine', 'groups'] as const).map((name) => (
            <a key={name} href={link('/inbox', { list: name })} aria-current={name === shown ? 'page' : undefined}>
              {t(LISTS[name].name)} {lists !== undefined && <span class="dim">{count(lists[name].total)}</span>}
            </a>
          ))}
        </nav>
        <p class="done" role="status">
          {done !== undefined && t('You completed {task}.', { task: [done.businessId, nameOf(done)].filter(Boolean).join(' · ') })}
        </p>
        {lists === undefined ? <Pending problem={problem} /> : <Cards name={shown} list={lists[shown]} chosen={chosen} />}
      </section>
      {chosen === undefined ? (
        <p class="unchosen dim">{lists !== undefined && lists[shown].total > 0 && t('Choose a task to work on it.')}</p>
      ) : (
        <section class="inbox-task" aria-label={t('Task')}>
          <a class="back" href={back}>
            <span aria-hidden="true">‹ </span>
            {t('All tasks')}
          </a>
          <OneTask key={chosen} userTaskKey={chosen} member={member} onCompleted={onCompleted} />
        </section>
      )}
    </div>
  );
}
