/** The buttons for all running instances that match the filters. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { NEW_TRIES } from '../actions.ts';
import type { Query } from '../address.ts';
import { type Filter, search } from '../api.ts';
import { begin, beginToSet, counted } from '../batches.ts';
import { useElementsOfFilter } from '../elements.ts';
import { instanceFilter } from '../instances.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { ask } from '../parts/dialog.tsx';
import { may } from '../permissions.ts';
import { t } from '../words.ts';
import { isTarget } from './instance-actions.tsx';

type Instances = Filter<'processInstances'>;

const ENDED: ReadonlySet<string | undefined> = new Set(['completed', 'cancelled', 'moved']);

async function askToRetry(instances: Instances): Promise<void> {
  const { n, wanted } = await counted({
    type: 'RESOLVE_INCIDENT',
    instances,
    plan: { retries: NEW_TRIES, label: t('selected instances') },
  });
  ask({
    title: t('Retry {n} incidents', { n }),
    preview:
      n === 0
        ? t('None of the instances that match has an incident of its own.')
        : t('The failed steps are retried. Jobs get {tries} retries.', { tries: NEW_TRIES }),
    ...(n === 0 ? {} : { button: t('Retry all {n}', { n }) }),
    run: () => begin(wanted),
  });
}

async function askToSetVariable(instances: Instances): Promise<void> {
  const { n, wanted } = await counted({ type: 'ADD_VARIABLE', instances });
  ask({
    title: t('Set a variable of {n} instances', { n }),
    preview: t('A variable with this name is replaced; otherwise it is added.'),
    fields: [
      { name: 'name', label: t('Name'), isRequired: true },
      { name: 'value', label: t('Value as JSON'), value: '""', isJson: true },
    ],
    button: t('Set it in all {n}', { n }),
    run: ({ name = '', value = '' }) => beginToSet(wanted, name, value),
  });
}

async function askToCancel(instances: Instances): Promise<void> {
  const { n, wanted } = await counted({
    type: 'CANCEL_PROCESS_INSTANCE',
    instances: { ...instances, parentProcessInstanceKey: { $exists: false } },
  });
  if (n === 0) return ask({ title: t('Cancel {n} instances', { n }), preview: t('Other instances have called them. Cancel those.') });
  ask({
    title: t('Cancel {n} instances', { n }),
    preview: t('They end where they are, with everything that they called. This cannot be undone.'),
    button: t('Cancel {n} instances', { n }),
    run: () => begin(wanted),
  });
}

/** The elements to which instances can be moved from the element in the filter `at`. None without that filter. */
function useTargets(query: Query): readonly { readonly value: string; readonly label: string }[] {
  const { at } = query;
  const elements = useElementsOfFilter(query);
  return [...(elements?.values() ?? [])]
    .filter((element) => at !== undefined && isTarget(element) && element.id !== at)
    .map(({ id, name }) => ({ value: id, label: name }));
}

/** The instances are counted first, so each confirmation dialog names their number. */
export function ActionsOnAll({ query }: { readonly query: Query }): JSX.Element | null {
  const [isCounting, setCounting] = useState(false);
  const [problem, setProblem] = useState<string>();
  const targets = useTargets(query);
  const { at = '' } = query;
  const askToMove = async (instances: Instances): Promise<void> => {
    const { n, wanted } = await counted({ type: 'MODIFY_PROCESS_INSTANCE', instances });
    ask({
      title: t('Move {n} instances to another element', { n }),
      preview: t('The element ends as if it were cancelled. Its outgoing flows are not taken; the other element begins at once.'),
      fields: [{ name: 'to', label: t('To'), options: targets }],
      button: t('Move all {n}', { n }),
      run: ({ to = '' }) =>
        begin({
          ...wanted,
          plan: { moveInstructions: [{ sourceElementId: at, targetElementId: to }] },
        }),
    });
  };
  const withAll = (act: (instances: Instances) => Promise<void>) => (): void => {
    setCounting(true);
    setProblem(undefined);
    // The broker refuses an empty filter.
    const instances: Instances = { state: 'ACTIVE', ...instanceFilter(query) };
    search('processInstances', { filter: instances, page: { limit: 0 } })
      .then(({ totalItems }) => (totalItems === 0 ? setProblem(t('None of them is running.')) : act(instances)))
      .catch((error: unknown) => setProblem(String((error as Error).message)))
      .finally(() => setCounting(false));
  };
  if (ENDED.has(query['state']) || !may('operate', { processDefinitionId: query['process'], tenantId: query['tenant'] })) return null;
  const buttons = [
    ['Retry…', askToRetry],
    ['Set a variable…', askToSetVariable],
    ...(targets.length > 0 ? ([['Move…', askToMove]] as const) : []),
    ['Cancel…', askToCancel],
  ] as const;
  return (
    <span class="right">
      {problem !== undefined && <span class="bad">{problem}</span>}
      <span class="dim">{t('All that match:')}</span>
      {buttons.map(([word, act]) => (
        <ActionButton allowed key={word} disabled={isCounting} onClick={withAll(act)}>
          {t(word)}
        </ActionButton>
      ))}
    </span>
  );
}
