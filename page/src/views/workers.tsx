/** Who is working: the connected workers, and the job types that nobody serves. */
import type { JSX } from 'preact';
import { link } from '../address.ts';
import { read } from '../api.ts';
import type { Text } from '../chinese.ts';
import { Command, SameCommand } from '../parts/command.tsx';
import { Pending } from '../parts/pending.tsx';
import { Row } from '../parts/table.tsx';
import { terminalCommand } from '../terminal.ts';
import { useAnswer } from '../use-answer.ts';
import { age, count, t } from '../words.ts';
import './workers.css';

interface Asked {
  readonly type: string;
  readonly tenantIds: readonly string[];
}

interface Worker {
  readonly name: string;
  readonly protocol: string;
  readonly language: string;
  readonly client: string;
  readonly version: string;
  readonly userAgent: string;
  readonly gateways: readonly string[];
  readonly freeSlots: number | null;
  readonly lastSeen: string;
  readonly subscriptions: readonly Asked[];
}

interface JobType {
  readonly type: string;
  readonly tenantId: string;
  readonly waiting: number;
  readonly running: number;
  readonly suspended: number;
  readonly workers: number;
  readonly isUnserved: boolean;
  readonly similar: readonly (Asked & { readonly worker: string })[];
}

interface WorkerList {
  readonly workers: readonly Worker[];
  readonly jobTypes: readonly JobType[];
  readonly gaps: readonly string[];
}

const PROTOCOLS: Readonly<Record<string, Text>> = {
  'job-stream': 'job stream',
  push: 'push',
  'grpc-poll': 'gRPC poll',
  'rest-poll': 'REST poll',
  proxy: 'through a proxy',
};

function withTenants({ type, tenantIds }: Asked): string {
  return tenantIds.every((id) => id === '<default>') ? type : `${type} (${tenantIds.join(', ')})`;
}

function Advice({ jobs }: { readonly jobs: JobType }): JSX.Element {
  const { waiting, isUnserved, similar } = jobs;
  const type = withTenants({ type: jobs.type, tenantIds: [jobs.tenantId] });
  return (
    <section class={isUnserved ? 'unserved' : 'dim'}>
      <p>
        {isUnserved ? (
          <b>{t('No worker for {type}: {n} jobs are queued.', { type, n: waiting })}</b>
        ) : (
          t('No worker asks for {type}, but some of its jobs are leased: its workers are full, or have ended.', { type })
        )}
      </p>
      {similar.map((other, index) => {
        const worker = other.worker || t('without a name');
        return (
          <p key={index}>
            {other.type === jobs.type
              ? t('Worker {worker} asks for this type, but of tenant {tenant}.', { worker, tenant: other.tenantIds.join(', ') })
              : t('Worker {worker} asks for “{type}”. Is that a misspelling?', { worker, type: other.type })}
          </p>
        );
      })}
      {isUnserved && similar.length === 0 && <Command text={terminalCommand(['worker', jobs.type], { handler: './your-program' })} />}
    </section>
  );
}

function WorkerRow({ worker }: { readonly worker: Worker }): JSX.Element {
  const { name, protocol, language, client, version, userAgent, gateways, freeSlots, lastSeen, subscriptions } = worker;
  const way = PROTOCOLS[protocol];
  return (
    <tr>
      <td>{name || <span class="dim">{t('without a name')}</span>}</td>
      <td>{language || '–'}</td>
      <td class="wide" title={userAgent}>
        {`${client} ${version}`.trim() || '–'}
      </td>
      <td class="wide">
        {way === undefined ? protocol : t(way)}
        {lastSeen !== '' && <div class="dim">{t('last poll {time} ago', { time: age(lastSeen) })}</div>}
      </td>
      <td class="wide">{gateways.join(', ')}</td>
      <td class="number">{freeSlots === null ? '–' : count(freeSlots)}</td>
      <td>
        {subscriptions.map((asked) => (
          <div key={asked.type}>
            <a href={link('/jobs', { type: asked.type })}>
              <code>{withTenants(asked)}</code>
            </a>
          </div>
        ))}
      </td>
    </tr>
  );
}

function WorkerTable({ workers }: Pick<WorkerList, 'workers'>): JSX.Element {
  return (
    <table class="workers">
      <thead>
        <tr>
          <th>{t('Worker')}</th>
          <th>{t('Language')}</th>
          <th class="wide">{t('Client library')}</th>
          <th class="wide">{t('Protocol')}</th>
          <th class="wide">{t('Connected to')}</th>
          <th class="number">{t('Free slots')}</th>
          <th>{t('Job types')}</th>
        </tr>
      </thead>
      <tbody>
        {workers.map((worker) => (
          <WorkerRow key={JSON.stringify([worker.name, worker.protocol, worker.userAgent])} worker={worker} />
        ))}
      </tbody>
    </table>
  );
}

function TypeTable({ jobTypes }: Pick<WorkerList, 'jobTypes'>): JSX.Element {
  return (
    <section>
      <h2>{t('Job types with open jobs')}</h2>
      <table class="workers">
        <thead>
          <tr>
            <th>{t('Job type')}</th>
            <th class="number">{t('Queued')}</th>
            <th class="number">{t('Running')}</th>
            <th class="number">{t('Suspended')}</th>
            <th class="number">{t('Workers')}</th>
          </tr>
        </thead>
        <tbody>
          {jobTypes.map(({ type, tenantId, waiting, running, suspended, workers, isUnserved }) => (
            <Row key={`${tenantId} ${type}`} to={link('/jobs', { type })}>
              <td>
                <code>{withTenants({ type, tenantIds: [tenantId] })}</code>
              </td>
              <td class="number">{count(waiting)}</td>
              <td class="number">{count(running)}</td>
              <td class="number">{count(suspended)}</td>
              <td class={`number ${isUnserved ? 'bad' : ''}`}>{isUnserved ? t('no worker') : count(workers)}</td>
            </Row>
          ))}
        </tbody>
      </table>
    </section>
  );
}

export function Workers(): JSX.Element {
  const { value, problem } = useAnswer('workers', () => read<WorkerList>('/millrace/v1/workers'));
  if (value === undefined) return <Pending problem={problem} />;
  const { workers, jobTypes, gaps } = value;
  return (
    <>
      <h1>{workers.length === 0 ? t('No worker is connected.') : t('Connected workers: {n}', { n: workers.length })}</h1>
      {gaps.map((reason) => (
        <p key={reason} class="warning">
          {t('The list is incomplete: {reason}', { reason })}
        </p>
      ))}
      {jobTypes.map((jobs) => jobs.workers === 0 && jobs.waiting > 0 && <Advice key={`${jobs.tenantId} ${jobs.type}`} jobs={jobs} />)}
      {workers.length > 0 && <WorkerTable workers={workers} />}
      {jobTypes.length > 0 && <TypeTable jobTypes={jobTypes} />}
      <SameCommand text={terminalCommand(['workers'])} />
    </>
  );
}
