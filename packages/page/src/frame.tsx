/**
 * The frame around every view of the page: the navigation, the search box, and notices about the connection and the age of the data. It
 * also chooses the view from the URL.
 */

import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { address, go } from './address.ts';
import { search, serverKind } from './api.ts';
import { connection } from './connection.ts';
import { addressOfSearch } from './find.ts';
import { server } from './fleet.ts';
import { followKeys, showKeys } from './keys.ts';
import { later } from './later.ts';
import { Brand } from './parts/brand.tsx';
import { Dialog } from './parts/dialog.tsx';
import { Leaderless } from './parts/leaderless.tsx';
import { MissingClusters } from './parts/missing-clusters.tsx';
import { Preferences } from './parts/preferences.tsx';
import { Runs } from './parts/runs.tsx';
import { SessionEnded, SignOut } from './parts/session.tsx';
import { AllRuns } from './runs/all-runs.tsx';
import { BulkChanges } from './runs/bulk-changes.tsx';
import { useAnswer } from './use-answer.ts';
import { Brokers } from './views/brokers.tsx';
import { Clusters } from './views/clusters.tsx';
import { Incidents } from './views/incidents.tsx';
import { Instance } from './views/instance.tsx';
import { Instances } from './views/instances.tsx';
import { isJobsTab, Jobs } from './views/jobs.tsx';
import { Overview } from './views/overview.tsx';
import { Process } from './views/process.tsx';
import { Processes } from './views/processes.tsx';
import { Schedules } from './views/schedules.tsx';
import { Tasks } from './views/tasks.tsx';
import { clock, count, duration, t } from './words.ts';

/** A smaller lag of the history behind the broker is shown as "Live", in milliseconds. */
const LIVE_MS = 1_000;
/** From here on the lag is a warning, ms. */
const BEHIND_MS = 5_000;

const VIEWS = [
  ['', 'Overview'],
  ['runs', 'Runs'],
  ['processes', 'Processes'],
  ['instances', 'Instances'],
  ['incidents', 'Incidents'],
  ['tasks', 'Tasks'],
  ['jobs', 'Jobs'],
  ['schedules', 'Schedules'],
  ['brokers', 'Brokers'],
  ['clusters', 'Clusters'],
] as const;

/**
 * Whether the navigation has this view. A proxy in front of several clusters has no brokers of its own, and a lone cluster has no list of
 * clusters.
 */
function isOffered(view: string): boolean {
  return view === 'clusters' ? server.value === 'proxy' || server.value === 'member' : view !== 'brokers' || server.value !== 'proxy';
}

function View(): JSX.Element {
  const {
    path: [view, key],
    query,
  } = address.value;
  if (view === undefined)
    return (
      <>
        <Leaderless />
        <Overview query={query} />
      </>
    );
  if (view === 'runs') return key === undefined ? <AllRuns query={query} /> : <Instance key={key} processInstanceKey={key} isRun />;
  if (view === 'instances') return key === undefined ? <Instances query={query} /> : <Instance key={key} processInstanceKey={key} />;
  if (view === 'processes') return key === undefined ? <Processes /> : <Process key={key} processDefinitionKey={key} query={query} />;
  if (view === 'incidents') return <Incidents query={query} />;
  if (view === 'tasks') return <Tasks query={query} />;
  if (view === 'clusters' || (view === 'brokers' && server.value === 'proxy')) return <Clusters />;
  if (view === 'brokers') return <Brokers />;
  if (isJobsTab(view)) return <Jobs tab={view} query={query} />;
  if (view === 'schedules') return <Schedules query={query} />;
  return (
    <>
      <h1>{t('There is no such view.')}</h1>
      <p>
        <a href="/">{t('Overview')}</a>
      </p>
    </>
  );
}

/** Says how old the answers are. */
function Lag(): JSX.Element {
  const { behindMs, isLost } = connection.value;
  if (isLost) return <b class="lag bad">{t('no connection')}</b>;
  if (behindMs < LIVE_MS) return <span class="lag">{t('Live')}</span>;
  return <span class={`lag ${behindMs > BEHIND_MS ? 'warning' : ''}`}>{t('{time} behind', { time: duration(behindMs) })}</span>;
}

function Notice(): JSX.Element | null {
  const { behindMs, isLost, answeredAtMs } = connection.value;
  if (isLost)
    return (
      <div class="notice lost" role="status">
        {t('No connection to {address}. What you see is from {time}.', { address: location.host, time: clock(answeredAtMs) })}
      </div>
    );
  if (behindMs <= BEHIND_MS) return null;
  return (
    <div class="notice" role="status">
      {t('The history is behind: what you see is from {time}. Commands work as usual.', { time: clock(answeredAtMs - behindMs) })}
    </div>
  );
}

function Search(): JSX.Element {
  const isAtRuns = address.value.path[0] === 'runs';
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const find = document.querySelector<HTMLInputElement>('#find')?.value.trim() ?? '';
    const from = address.value;
    void addressOfSearch(find, isAtRuns ? { tenant: from.query['tenant'] } : undefined).then((to) => address.value === from && go(to));
  };
  return (
    <form class="search" role="search" onSubmit={submit}>
      <input
        id="find"
        name="find"
        type="search"
        placeholder={t(isAtRuns ? 'Id, key or field=value' : 'Business id, key or variable=value')}
        aria-label={t('Search')}
      />
      <kbd>/</kbd>
    </form>
  );
}

function Header(): JSX.Element {
  const [first = ''] = address.value.path;
  const shown = isJobsTab(first) ? 'jobs' : first;
  const incidents = useAnswer('incidents', () => search('incidents', { filter: { state: 'ACTIVE' }, page: { limit: 0 } })).value;
  useAnswer('server', () => later().then(serverKind));
  return (
    <header>
      <Brand to="/" />
      <nav aria-label={t('Views')}>
        {VIEWS.filter(([view]) => isOffered(view)).map(([view, name]) => (
          <a key={view} href={`/${view}`} aria-current={view === shown ? 'page' : undefined}>
            {t(name)}
            {view === 'incidents' && incidents !== undefined && incidents.totalItems > 0 && (
              <span class="tally">
                {' '}
                {count(incidents.totalItems)}
                {incidents.hasMoreTotalItems ? '+' : ''}
              </span>
            )}
          </a>
        ))}
      </nav>
      <Search />
      <Lag />
      <span class="tools">
        <Preferences />
        <button type="button" class="quiet wide" aria-label={t('Keyboard shortcuts')} onClick={showKeys}>
          ?
        </button>
        <SignOut />
      </span>
    </header>
  );
}

export function Frame(): JSX.Element {
  useEffect(followKeys, []);
  useEffect(() => {
    // The view writes its heading a moment later, when its answer is there.
    const heading = new MutationObserver(() => {
      const text = document.querySelector('h1')?.textContent;
      document.title = text === undefined || text === null ? 'Millrace' : `${text} · Millrace`;
    });
    heading.observe(document.body, { childList: true, subtree: true, characterData: true });
    return () => heading.disconnect();
  }, []);
  return (
    <>
      <a class="skip" href="#main">
        {t('Skip to content')}
      </a>
      <Header />
      <SessionEnded />
      <Notice />
      <MissingClusters />
      <Runs />
      <BulkChanges />
      <main id="main" tabIndex={-1}>
        <View />
      </main>
      <Dialog />
    </>
  );
}
