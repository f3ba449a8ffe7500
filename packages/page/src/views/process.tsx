/** One version of a process: its diagram with running instances or as a heat map, and the same figures as a table. */

import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { publish, start } from '../actions.ts';
import { go, link, type Query } from '../address.ts';
import { type Item, type Statistics, search, statistics } from '../api.ts';
import { begin, counted } from '../batches.ts';
import type { Text } from '../chinese.ts';
import { nameOf, useElements } from '../elements.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { Charts } from '../parts/charts.tsx';
import { SameCommand } from '../parts/command.tsx';
import { Diagram } from '../parts/diagram.tsx';
import { ask, attempt } from '../parts/dialog.tsx';
import { InTime } from '../parts/in-time.tsx';
import { MigrationFields, readMigration } from '../parts/migration-fields.tsx';
import { Pending } from '../parts/pending.tsx';
import { SuspendButton } from '../parts/suspension.tsx';
import { Row } from '../parts/table.tsx';
import { may, mayOperateTenant } from '../permissions.ts';
import { figuresNow, heatMap, hereNow, meanMs, type Shown } from '../process-figures.ts';
import { ofProcess, withTenants } from '../tenants.ts';
import { terminalCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { clock, count, duration, t } from '../words.ts';

type Definition = Item<'processDefinitions'>;

const WORDS: Readonly<Record<Shown, Text>> = { now: 'Now', passes: 'Frequency', duration: 'Duration' };
const LEGENDS: Readonly<Record<Shown, Text>> = {
  now: 'blue: instances here now, red: incidents',
  passes: 'stronger colour: more instances passed since the deployment',
  duration: 'stronger colour: longer; figure: mean time',
};

function askToStart(definition: Definition): void {
  const { name, processDefinitionId, version } = definition;
  ask({
    title: t('Start {process} v{version}', { process: name ?? processDefinitionId, version }),
    fields: [
      { name: 'businessId', label: t('Business id, such as an order number (optional)'), value: '' },
      { name: 'variables', label: t('Variables as JSON'), value: '{}', isJson: true },
    ],
    button: t('Start'),
    run: async ({ businessId = '', variables = '{}' }) => go(link(`/instances/${await start(definition, variables, businessId)}`)),
  });
}

function askToPublish({ tenantId }: Definition): void {
  ask({
    title: t('Publish a message'),
    preview: t('Whatever waits for this message gets it, or a new instance begins. If none waits, the message waits for an hour.'),
    fields: [
      { name: 'name', label: t('Message name'), isRequired: true },
      { name: 'correlationKey', label: t('Correlation key, such as an order number') },
      { name: 'variables', label: t('Variables as JSON'), value: '{}', isJson: true },
    ],
    button: t('Publish'),
    run: ({ name = '', correlationKey = '', variables = '{}' }) => publish({ name, correlationKey, tenantId }, variables),
  });
}

/** Asks for the plan of a migration of all running instances of this version. */
async function askToMigrate({ processDefinitionKey, processDefinitionId, name, version }: Definition): Promise<void> {
  const [{ n, wanted }, elements] = await Promise.all([
    counted({ type: 'MIGRATE_PROCESS_INSTANCE', instances: { processDefinitionKey } }),
    statistics('elements', { processDefinitionKey }),
  ]);
  if (n === 0) return ask({ title: t('No instance of this version is running.') });
  const active = elements.filter((element) => element.active > 0 && element.elementId !== processDefinitionId);
  ask({
    title: t('Migrate {n} instances of {process} v{version}', { n, process: name ?? processDefinitionId, version }),
    preview: t('They continue in the other version. Completed steps are not affected.'),
    children: (
      <MigrationFields
        processDefinitionKey={processDefinitionKey}
        processDefinitionId={processDefinitionId}
        active={active.map(({ elementId }) => elementId)}
      />
    ),
    button: t('Migrate'),
    run: (values) => begin({ ...wanted, plan: readMigration(values) }),
  });
}

interface HeadingProps {
  readonly definition: Definition;
  readonly versions: readonly Definition[];
  readonly shown: Shown;
  readonly query: Query;
}

function Heading({ definition, versions, shown, query }: HeadingProps): JSX.Element {
  const { processDefinitionKey, processDefinitionId, name, tenantId } = definition;
  return (
    <div class="lead">
      <h1>{withTenants(name ?? processDefinitionId, tenantId)}</h1>
      <label class="dim">
        {t('Version')}{' '}
        <select value={processDefinitionKey} onChange={({ currentTarget }) => go(link(`/processes/${currentTarget.value}`, query))}>
          {versions.map(({ processDefinitionKey: key, version }) => (
            <option key={key} value={key}>
              {version}
            </option>
          ))}
        </select>
      </label>
      <a href={link('/instances', ofProcess(processDefinitionId, tenantId))}>{t('Instances')}</a>
      <SuspendButton allowed={may('operate', definition)} target={{ kind: 'PROCESS', name: processDefinitionId, tenantId }} />
      <span class="right">
        <nav class="segments" aria-label={t('What the diagram shows')}>
          {(['now', 'passes', 'duration'] as const).map((one) => (
            <a
              key={one}
              href={link(`/processes/${processDefinitionKey}`, { ...query, show: one === 'now' ? undefined : one })}
              aria-current={one === shown ? 'true' : undefined}
            >
              {t(WORDS[one])}
            </a>
          ))}
        </nav>
        {versions.length > 1 && (
          <ActionButton allowed={mayOperateTenant(definition)} onClick={() => attempt(askToMigrate(definition))}>
            {t('Migrate…')}
          </ActionButton>
        )}
        <ActionButton allowed={mayOperateTenant(definition)} onClick={() => askToPublish(definition)}>
          {t('Publish a message…')}
        </ActionButton>
        <ActionButton allowed={may('operate', definition)} onClick={() => askToStart(definition)}>
          {t('Start an instance…')}
        </ActionButton>
      </span>
    </div>
  );
}

interface FiguresProps {
  readonly definition: Definition;
  readonly figures: readonly Statistics['elements']['item'][];
}

function Figures({ definition: { processDefinitionKey, processDefinitionId, tenantId, version }, figures }: FiguresProps): JSX.Element {
  const elements = useElements([processDefinitionKey]);
  // Rows follow the order in the BPMN file, which is close to the order in which instances pass the elements.
  const places = [...(elements.get(processDefinitionKey)?.keys() ?? [])];
  if (figures.length === 0)
    return <p class="empty">{t('No instance has reached an element of this version yet. Click “Start an instance…” above.')}</p>;
  return (
    <table>
      <thead>
        <tr>
          <th>{t('Element')}</th>
          <th class="number">{t('Here now')}</th>
          <th class="number">{t('Incidents')}</th>
          <th class="number">{t('Passed')}</th>
          <th class="number">{t('Mean time')}</th>
          <th class="number">{t('Last passed')}</th>
        </tr>
      </thead>
      <tbody>
        {figures
          .filter(({ elementId }) => elementId !== processDefinitionId)
          .sort((left, right) => places.indexOf(left.elementId) - places.indexOf(right.elementId))
          .map((element) => {
            const { elementId, incidents, completed, lastCompletionTime } = element;
            const to = link('/instances', { ...ofProcess(processDefinitionId, tenantId), version: String(version), at: elementId });
            return (
              <Row key={elementId} to={to}>
                <td>
                  <a tabIndex={-1} href={to}>
                    {nameOf(elements, processDefinitionKey, elementId)}
                  </a>
                </td>
                <td class="number">{count(hereNow(element))}</td>
                <td class={`number ${incidents > 0 ? 'bad' : 'dim'}`}>{count(incidents)}</td>
                <td class="number">{count(completed)}</td>
                <td class="number">{completed === 0 ? '–' : duration(meanMs(element))}</td>
                <td class="number">{lastCompletionTime === null ? '–' : clock(lastCompletionTime)}</td>
              </Row>
            );
          })}
      </tbody>
    </table>
  );
}

export function Process({ processDefinitionKey, query }: { readonly processDefinitionKey: string; readonly query: Query }): JSX.Element {
  const shown: Shown = query['show'] === 'passes' || query['show'] === 'duration' ? query['show'] : 'now';
  const { value, problem } = useAnswer(processDefinitionKey, async () => {
    const [found, figures] = await Promise.all([
      search('processDefinitions', { filter: { processDefinitionKey } }),
      statistics('elements', { processDefinitionKey }),
    ]);
    const definition = found.items[0];
    if (definition === undefined) return { definition, figures, versions: [] };
    const { processDefinitionId, tenantId } = definition;
    const versions = await search('processDefinitions', {
      filter: { processDefinitionId, tenantId },
      sort: [{ field: 'version', order: 'DESC' }],
    });
    return { definition, figures, versions: versions.items };
  });
  const figures = useMemo(() => {
    if (value?.definition === undefined) return new Map();
    const { processDefinitionId, tenantId, version } = value.definition;
    const of = { ...ofProcess(processDefinitionId, tenantId), version: String(version) };
    return shown === 'now' ? figuresNow(value.figures, of) : heatMap(value.figures, shown);
  }, [value, shown]);
  if (value === undefined) return <Pending problem={problem} />;
  const { definition } = value;
  if (definition === undefined) return <h1>{t('There is no process definition {key}.', { key: processDefinitionKey })}</h1>;
  const subject = { processDefinitionId: definition.processDefinitionId, tenantId: definition.tenantId };
  return (
    <>
      <Heading definition={definition} versions={value.versions} shown={shown} query={query} />
      <section>
        <Diagram
          processDefinitionKey={processDefinitionKey}
          figures={figures}
          share={0.72}
          label={t('Diagram of {process}', { process: definition.name ?? definition.processDefinitionId })}
        />
        <p class="dim">{t(LEGENDS[shown])}</p>
      </section>
      <Charts query={query} {...subject} />
      <InTime query={query} {...subject} />
      <Figures definition={definition} figures={value.figures} />
      <SameCommand text={terminalCommand(['instances'], { process: definition.processDefinitionId })} />
    </>
  );
}
