/** The fields of a migration: the other process definition, and what each element becomes there. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { equalElements } from '../../../../broker/src/summaries/equal-elements.ts';
import type { Migration } from '../actions.ts';
import { type Item, search } from '../api.ts';
import { type Elements, useElements } from '../elements.ts';
import { useAnswer } from '../use-answer.ts';
import { t } from '../words.ts';
import type { Values } from './dialog.tsx';

type Definition = Item<'processDefinitions'>;

/** Most process definitions that can be chosen. */
const DEFINITIONS_MAX = 1_000;
/** The prefix of the name of a form field that maps an element. The source element's id follows it. */
const MAPPED = 'element ';

interface MigrationFieldsProps {
  readonly processDefinitionKey: string;
  readonly processDefinitionId: string;
  /** Ids of the elements where instances are now. They cannot be migrated without a counterpart. */
  readonly active: readonly string[];
}

/** Other versions of the same process come first, the latest before all. */
function sorted(
  definitions: readonly Definition[],
  { processDefinitionKey, processDefinitionId }: MigrationFieldsProps,
): readonly Definition[] {
  const isSame = (definition: Definition): number => Number(definition.processDefinitionId === processDefinitionId);
  const own = definitions.find((definition) => definition.processDefinitionKey === processDefinitionKey);
  return definitions
    .filter((definition) => definition !== own && definition.tenantId === (own ?? definition).tenantId)
    .sort((left, right) => isSame(right) - isSame(left) || right.version - left.version);
}

function Mapping({
  source,
  target,
  active,
}: {
  readonly source: Elements;
  readonly target: Elements;
  readonly active: readonly string[];
}): JSX.Element {
  const equal = equalElements(source, target);
  const others = equal.filter((id) => !active.includes(id));
  return (
    <>
      {others.map((id) => (
        <input key={id} type="hidden" name={`${MAPPED}${id}`} value={id} />
      ))}
      {active.map((id) => {
        const from = source.get(id);
        const possible = [...target.values()].filter(({ type }) => type === from?.type);
        return (
          <label key={id} class="field">
            {t('{element} becomes', { element: from?.name ?? id })}
            <select name={`${MAPPED}${id}`} required>
              <option value="">{t('choose an element')}</option>
              {possible.map((element) => (
                <option key={element.id} value={element.id} selected={element.id === id && equal.includes(id)}>
                  {from?.awaited === undefined || from.awaited.name === element.awaited?.name
                    ? element.name
                    : t('{element}, but still waits for {name}', { element: element.name, name: from.awaited.name })}
                </option>
              ))}
            </select>
          </label>
        );
      })}
    </>
  );
}

export function MigrationFields(props: MigrationFieldsProps): JSX.Element {
  const [chosen, choose] = useState<string>();
  const { value } = useAnswer('definitions', () =>
    search('processDefinitions', { filter: { state: 'ACTIVE' }, page: { limit: DEFINITIONS_MAX } }),
  );
  const definitions = sorted(value?.items ?? [], props);
  const targetKey = chosen ?? definitions[0]?.processDefinitionKey ?? '';
  const known = useElements([props.processDefinitionKey, targetKey].filter(Boolean));
  const [source, target] = [known.get(props.processDefinitionKey), known.get(targetKey)];
  if (value !== undefined && definitions.length === 0)
    return <p>{t('There is no other process definition. Deploy the new version first.')}</p>;
  return (
    <>
      <label class="field">
        {t('To')}
        <select name="target" value={targetKey} onChange={({ currentTarget }) => choose(currentTarget.value)}>
          {definitions.map(({ processDefinitionKey, processDefinitionId, name, version }) => (
            <option key={processDefinitionKey} value={processDefinitionKey}>
              {name === null || name === processDefinitionId ? processDefinitionId : `${name} (${processDefinitionId})`} v{version}
            </option>
          ))}
        </select>
      </label>
      {source !== undefined && target !== undefined && <Mapping key={targetKey} source={source} target={target} active={props.active} />}
      <p class="dim">{t('Running timers, correlation keys and open jobs keep their old values.')}</p>
    </>
  );
}

/** Reads the fields. Throws when no process definition is chosen. */
export function readMigration(values: Values): Migration {
  const targetProcessDefinitionKey = values['target'];
  if (targetProcessDefinitionKey === undefined) throw new Error(t('There is no other process definition. Deploy the new version first.'));
  const mappingInstructions = Object.entries(values).flatMap(([name, targetElementId]) =>
    name.startsWith(MAPPED) && targetElementId ? [{ sourceElementId: name.slice(MAPPED.length), targetElementId }] : [],
  );
  return { targetProcessDefinitionKey, mappingInstructions };
}
