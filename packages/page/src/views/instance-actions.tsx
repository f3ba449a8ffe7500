/** The actions on one instance, each with a confirmation dialog that says what will happen. */

import type { JSX } from 'preact';
import { cancel, migrate, move, setVariable } from '../actions.ts';
import type { Item } from '../api.ts';
import { type Element, useElements } from '../elements.ts';
import { titleOf } from '../instances.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { ask } from '../parts/dialog.tsx';
import { MigrationFields, readMigration } from '../parts/migration-fields.tsx';
import { AROUND_OTHERS } from '../parts/state.tsx';
import { SuspendButton } from '../parts/suspension.tsx';
import { may, mayOperateTenant } from '../permissions.ts';
import { clock, t } from '../words.ts';
import type { Details } from './instance-data.ts';

type Instance = Item<'processInstances'>;

/** Whether an instance can be moved to an element. Start and boundary events begin by themselves. */
export function isTarget({ type }: Element): boolean {
  return type !== 'startEvent' && type !== 'boundaryEvent';
}

function askToCancel(instance: Instance): void {
  ask({
    title: t('Cancel {instance}', { instance: titleOf(instance) }),
    preview: t('The instance ends where it is, with everything that it called. This cannot be undone.'),
    button: t('Cancel instance'),
    run: () => cancel(instance.processInstanceKey),
  });
}

/** Asks for the value of a new variable of the instance. */
export function askForVariable(instance: Instance): void {
  ask({
    title: t('Add a variable'),
    fields: [
      { name: 'name', label: t('Name'), isRequired: true },
      { name: 'value', label: t('Value as JSON'), value: '""', isJson: true },
    ],
    button: t('Save'),
    run: ({ name = '', value = '' }) => setVariable(instance.processInstanceKey, name, value),
  });
}

interface ActionsProps {
  readonly details: Details;
  /** An enqueued job has no other element or version. */
  readonly isJob: boolean;
}

export function Actions({ details: { instance, elements }, isJob }: ActionsProps): JSX.Element {
  const { processDefinitionKey, processDefinitionId, processInstanceKey } = instance;
  const known = useElements([processDefinitionKey]).get(processDefinitionKey);
  const active = elements.filter(({ state, type }) => state === 'ACTIVE' && type !== 'PROCESS');
  // A multi-instance activity can be moved only as a whole: if only one iteration ended, the others would still take its outgoing flows.
  const bodies = new Set(active.filter(({ type }) => type === 'MULTI_INSTANCE_BODY').map((body) => body.elementInstanceKey));
  const movable = active.filter(
    (one) => bodies.has(one.elementInstanceKey) || !(AROUND_OTHERS.has(one.type) || bodies.has(one.elementInstanceScopeKey)),
  );
  const askToMove = (): void =>
    ask({
      title: t('Move {instance} to another element', { instance: titleOf(instance) }),
      preview: t('The element ends as if it were cancelled. Its outgoing flows are not taken; the other element begins at once.'),
      fields: [
        {
          name: 'from',
          label: t('From'),
          options: movable.map(({ elementInstanceKey, elementName, startDate }) => ({
            value: elementInstanceKey,
            label: t('{element}, since {time}', { element: elementName, time: clock(startDate) }),
          })),
        },
        {
          name: 'to',
          label: t('To'),
          options: [...(known?.values() ?? [])].filter(isTarget).map(({ id, name }) => ({ value: id, label: name })),
        },
      ],
      button: t('Move'),
      run: ({ from = '', to = '' }) => move(processInstanceKey, from, to),
    });
  const askToMigrate = (): void =>
    ask({
      title: t('Migrate {instance}', { instance: titleOf(instance) }),
      preview: t('The instance continues in another version of its process. Completed steps are not affected.'),
      children: (
        <MigrationFields
          processDefinitionKey={processDefinitionKey}
          processDefinitionId={processDefinitionId}
          active={[...new Set(active.map(({ elementId }) => elementId))]}
        />
      ),
      button: t('Migrate'),
      run: (values) => migrate(processInstanceKey, readMigration(values)),
    });
  return (
    <span class="right">
      <SuspendButton
        allowed={may('operate', instance)}
        target={{ kind: 'PROCESS_INSTANCE', processInstanceKey }}
        isCovered={instance.state === 'SUSPENDED'}
      />
      {!isJob && (
        <ActionButton allowed={may('operate', instance)} onClick={askToMove} disabled={known === undefined}>
          {t('Move…')}
        </ActionButton>
      )}
      {!isJob && (
        <ActionButton allowed={mayOperateTenant(instance)} onClick={askToMigrate}>
          {t('Migrate…')}
        </ActionButton>
      )}
      <ActionButton allowed={may('operate', instance) && instance.parentProcessInstanceKey === null} onClick={() => askToCancel(instance)}>
        {t('Cancel…')}
      </ActionButton>
    </span>
  );
}
