/** One task of the inbox: who has it, and its form. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { assignUserTask, claimUserTask } from '../actions.ts';
import { changes } from '../connection.ts';
import { parseWithAllDigits } from '../long-numbers.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { attempt } from '../parts/dialog.tsx';
import { labelled } from '../parts/json.tsx';
import { Pending } from '../parts/pending.tsx';
import { type FormlessProps, TaskForm } from '../parts/task-form.tsx';
import { mayWorkOn } from '../permissions.ts';
import { useAnswer } from '../use-answer.ts';
import { t } from '../words.ts';
import { Due, nameOf, Origin } from './task-facts.tsx';
import { type Member, openTask, type Task } from './tasks.ts';

/** Replaces a missing form with the task's variables and a button, because users of the inbox should not have to write JSON. */
function Confirmation({ data: { json }, isSending, complete }: FormlessProps): JSX.Element {
  const variables = parseWithAllDigits(json) as object;
  return (
    <>
      <dl>
        {Object.entries(variables).flatMap(([name, value]) => [
          <dt key={`name ${name}`}>{name}</dt>,
          <dd key={`value ${name}`} class="message">
            {typeof value === 'string' ? value : labelled(JSON.stringify(value, undefined, 2))}
          </dd>,
        ])}
      </dl>
      <p>
        <ActionButton allowed class="main" disabled={isSending} onClick={() => complete('{}')}>
          {t('Complete')}
        </ActionButton>
      </p>
    </>
  );
}

function Holder({ task, member }: { readonly task: Task; readonly member: Member }): JSX.Element {
  const { userTaskKey, assignee, candidateUsers, candidateGroups } = task;
  const [isSending, setSending] = useState(false);
  const candidates = [...candidateGroups, ...candidateUsers].join(', ');
  const isMine = assignee === member.name;
  const change = (): void => {
    setSending(true);
    const sent = isMine ? assignUserTask(userTaskKey, '') : claimUserTask(userTaskKey, member.name);
    attempt(
      sent.finally(() => {
        setSending(false);
        changes.value++;
      }),
    );
  };
  const holder = isMine ? t('Assigned to you') : t('{name} works on this task.', { name: assignee ?? '' });
  return (
    <div class="holder">
      <span role="status">{assignee === null ? t('Open to {people}', { people: candidates || t('everybody') }) : holder}</span>
      {(assignee === null || (isMine && candidates !== '')) && (
        <ActionButton allowed={mayWorkOn(task)} disabled={isSending || task.isSuspended === true} onClick={change}>
          {t(isMine ? 'Unclaim' : 'Claim')}
        </ActionButton>
      )}
    </div>
  );
}

interface OneTaskProps {
  readonly userTaskKey: string;
  readonly member: Member;
  readonly onCompleted: (task: Task) => void;
}

export function OneTask({ userTaskKey, member, onCompleted }: OneTaskProps): JSX.Element {
  const { known: task, problem } = useAnswer(userTaskKey, () => openTask(userTaskKey));
  if (task === undefined) return <Pending problem={problem} />;
  if (task === null)
    return (
      <div class="empty" role="status">
        <h2>{t('This task is done, or it is not for you.')}</h2>
        <p>{t('Choose another one from the list.')}</p>
      </div>
    );
  const finish = (): void => {
    changes.value++;
    onCompleted(task);
  };
  return (
    <article class="panel">
      <div class="heading">
        <h2>{task.businessId ?? nameOf(task)}</h2>
        <Due task={task} />
        {task.businessId !== null && <span class="what">{nameOf(task)}</span>}
        <Origin task={task} />
      </div>
      {task.isSuspended && <p class="warning">{t('Its instance is suspended. The task can be completed when that is resumed.')}</p>}
      <Holder task={task} member={member} />
      {(task.assignee ?? member.name) === member.name && mayWorkOn(task) && (
        <TaskForm task={task} isSuspended={task.isSuspended === true} onCompleted={finish} Formless={Confirmation} />
      )}
    </article>
  );
}
