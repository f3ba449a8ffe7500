/** All processes with their versions, and how many instances each has. */
import type { JSX } from 'preact';
import { deploy } from '../actions.ts';
import { link, type Query } from '../address.ts';
import { search, statistics } from '../api.ts';
import { connection } from '../connection.ts';
import { Command } from '../parts/command.tsx';
import { ask } from '../parts/dialog.tsx';
import { Pending } from '../parts/pending.tsx';
import { StateWord } from '../parts/state.tsx';
import { may } from '../permissions.ts';
import { type Process, processesOf } from '../processes.ts';
import { ofProcess, tenantChoices, tenantFields, withTenants } from '../tenants.ts';
import { useAnswer } from '../use-answer.ts';
import { count, t } from '../words.ts';

function askToDeploy(input: HTMLInputElement, tenantIds: readonly string[]): void {
  const files = [...(input.files ?? [])];
  // The same file can be chosen again after a correction.
  input.value = '';
  if (files.length === 0) return;
  const choices = tenantChoices(tenantIds);
  ask({
    title: t('Deploy {n} files', { n: files.length }),
    preview: `${files.map(({ name }) => name).join('\n')}\n\n${t('Running instances stay in their version. New ones begin in the latest.')}`,
    fields: tenantFields(choices),
    button: t('Deploy'),
    run: ({ tenantId = choices[0] ?? '' }) => deploy(files, tenantId),
  });
}

function DeployButton({ tenantIds = [] }: { readonly tenantIds?: readonly string[] }): JSX.Element | null {
  if (!may('deploy')) return null;
  return (
    <label class="button">
      {t('Deploy files…')}
      <input
        type="file"
        class="hidden"
        disabled={connection.value.isLost}
        multiple
        accept=".bpmn,.dmn,.form"
        onChange={({ currentTarget }) => askToDeploy(currentTarget, tenantIds)}
      />
    </label>
  );
}

function Incidents({ of, incidents }: { readonly of: Query; readonly incidents: number }): JSX.Element {
  if (incidents === 0) return <span class="dim">0</span>;
  return (
    <a class="bad" href={link('/instances', { ...of, state: 'incident' })}>
      {count(incidents)}
    </a>
  );
}

/** The number of suspended instances. It goes below the number of running instances, which leaves them out. */
export function SuspendedCount({ n, of }: { readonly n: number; readonly of: Query }): JSX.Element | null {
  if (!(n > 0)) return null;
  return (
    <div class="below">
      <a href={link('/instances', { ...of, state: 'suspended' })}>{t('{n} suspended', { n })}</a>
    </div>
  );
}

/** Suspensions of processes that are read. */
const SUSPENSIONS_MAX = 1_000;

/** Returns a function that tells whether a process is suspended as a whole. */
function useSuspended(): (process: Process) => boolean {
  const filter = { kind: 'PROCESS', endDate: { $exists: false } } as const;
  const found = useAnswer('suspended', () => search('suspensions', { filter, page: { limit: SUSPENSIONS_MAX } })).value?.items ?? [];
  return ({ processDefinitionId, tenantId }) => found.some((one) => one.name === processDefinitionId && one.tenantId === tenantId);
}

interface VersionsProps {
  readonly process: Process;
  readonly isSuspended: boolean;
}

/** The latest version, and older ones that still have instances. */
function Versions({ process: { processDefinitionId, tenantId, name, versions, running }, isSuspended }: VersionsProps): JSX.Element {
  const shown = versions.filter(
    ({ activeInstancesWithIncidentCount, activeInstancesWithoutIncidentCount, suspendedInstancesCount }, index) =>
      index === 0 || activeInstancesWithIncidentCount + activeInstancesWithoutIncidentCount + suspendedInstancesCount > 0,
  );
  const of = (version: Process['versions'][number]): Query => ({
    ...ofProcess(processDefinitionId, tenantId),
    version: String(version.processDefinitionVersion),
  });
  return (
    <tbody>
      {shown.map((version, index) => (
        <tr key={version.processDefinitionKey}>
          <td>
            {index === 0 && <b>{withTenants(name, tenantId)}</b>} {index === 0 && isSuspended && <StateWord state="suspended" />}
          </td>
          <td class="dim">{index === 0 ? processDefinitionId : ''}</td>
          <td>
            <a href={link(`/processes/${version.processDefinitionKey}`)}>{t('version {n}', { n: version.processDefinitionVersion })}</a>
          </td>
          <td class="number">
            {running === 0 ? (
              <span class="dim">0</span>
            ) : (
              <a href={link('/instances', { ...of(version), state: 'running' })}>{count(version.activeInstancesWithoutIncidentCount)}</a>
            )}
            <SuspendedCount n={version.suspendedInstancesCount} of={of(version)} />
          </td>
          <td class="number">
            <Incidents of={of(version)} incidents={version.activeInstancesWithIncidentCount} />
          </td>
        </tr>
      ))}
    </tbody>
  );
}

export function NothingDeployed(): JSX.Element {
  return (
    <>
      <h1>{t('No process is deployed yet.')}</h1>
      <section class="empty">
        <p>{t('Deploy one, then start an instance:')}</p>
        <Command text="millrace deploy examples/first-worker/order.bpmn" />
        <Command text={`millrace create order --variables '{"total": 12}'`} />
        <p>
          <DeployButton />
        </p>
      </section>
    </>
  );
}

export function Processes(): JSX.Element {
  const { value, problem } = useAnswer('processes', () => statistics('processInstances', {}));
  const isSuspended = useSuspended();
  if (value === undefined) return <Pending problem={problem} />;
  const processes = processesOf(value);
  if (processes.length === 0) return <NothingDeployed />;
  return (
    <>
      <div class="lead">
        <h1>{t('{n} processes', { n: processes.length })}</h1>
        <span class="right">
          <DeployButton tenantIds={processes.map(({ tenantId }) => tenantId).sort()} />
        </span>
      </div>
      <table>
        <thead>
          <tr>
            <th>{t('Process')}</th>
            <th>{t('Id')}</th>
            <th>{t('Version')}</th>
            <th class="number">{t('Active')}</th>
            <th class="number">{t('Incidents')}</th>
          </tr>
        </thead>
        {processes.map((process) => (
          <Versions key={process.processDefinitionKey} process={process} isSuspended={isSuspended(process)} />
        ))}
      </table>
    </>
  );
}
