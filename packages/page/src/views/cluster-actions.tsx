/**
 * The buttons that change the list of clusters of a fleet (several clusters behind one proxy). Each asks for confirmation, and says what
 * will happen. The *home* is the cluster that takes deployments, and a *foreign* cluster speaks only Zeebe's protocol.
 */
import type { JSX } from 'preact';
import { type Fleet, type FleetCluster, ownCommand } from '../api.ts';
import { changes } from '../connection.ts';
import { ActionButton } from '../parts/action-button.tsx';
import { ask } from '../parts/dialog.tsx';
import { may } from '../permissions.ts';
import { t } from '../words.ts';
import { askToMove, targetsOf } from './cluster-move.tsx';

/** Sends a change, and refreshes the views itself, because the broker's change events do not cover the list of clusters. */
async function change(path: string, body: object = {}): Promise<void> {
  await ownCommand(`/clusters${path}`, body);
  changes.value++;
}

function weightOf(text = ''): number {
  if (!/^\d{1,7}$/.test(text.trim())) throw new Error(t('The weight must be a whole number from 0 to 1,000,000.'));
  return Number(text);
}

export function askToAdd(): void {
  ask({
    title: t('Add a cluster'),
    preview: [
      t('It gets all deployments, and then its share of new instances.'),
      t(
        'In a foreign cluster, business ids and request ids are not checked, buffered messages reach only its own instances, and timer start events go on firing.',
      ),
    ].join(' '),
    fields: [
      { name: 'addresses', label: t('Its gateways, host:port, separated by commas'), isRequired: true },
      { name: 'site', label: t('Site') },
      { name: 'weight', label: t('Weight'), value: '100', isRequired: true },
      {
        name: 'foreign',
        label: t('Protocol'),
        options: [
          { value: '', label: t('Find out') },
          { value: 'yes', label: t("Only Zeebe's (foreign)") },
        ],
      },
    ],
    button: t('Add'),
    run: ({ addresses = '', site = '', weight, foreign }) =>
      change('', {
        addresses: addresses.split(',').map((one) => one.trim()),
        site: site.trim(),
        weight: weightOf(weight),
        foreign: foreign === 'yes',
      }),
  });
}

type Ask = (cluster: FleetCluster) => void;

const askForWeight: Ask = ({ clusterId: id, weight }) =>
  ask({
    title: t('Weight of cluster {id}', { id }),
    preview: t('New instances go to the active clusters in proportion to their weights. With 0, it still gets those whose ids it owns.'),
    fields: [{ name: 'weight', label: t('Weight'), value: String(weight), isRequired: true }],
    button: t('Set the weight'),
    run: (values) => change(`/${id}/weight`, { weight: weightOf(values['weight']) }),
  });

const askToDrain: Ask = ({ clusterId: id }) =>
  ask({
    title: t('Drain cluster {id}', { id }),
    preview: t('It gets no new instances, and finishes those that it has. You can activate it again.'),
    button: t('Drain'),
    run: () => change(`/${id}/drain`),
  });

const askToActivate: Ask = ({ clusterId: id }) =>
  ask({
    title: t('Activate cluster {id}', { id }),
    preview: t('It gets all deployments, and then its share of new instances.'),
    button: t('Activate'),
    run: () => change(`/${id}/activation`),
  });

const askToRemove: Ask = ({ clusterId: id, foreign, state }) =>
  ask({
    title: t('Remove cluster {id}', { id }),
    preview:
      foreign && state === 'draining'
        ? t('A foreign cluster cannot say what it has left. By removing it, you confirm that it is empty.')
        : t('It leaves the list, and its history is no longer shown here. This is refused while something is left in it.'),
    button: t('Remove'),
    run: () => change(`/${id}/removal`, { confirmEmpty: foreign }),
  });

const askIfLost: Ask = ({ clusterId: id, foreign }) =>
  ask({
    title: t('Declare cluster {id} lost', { id }),
    preview: foreign
      ? t('It gets no messages, signals or deployments, also not later. Its instances miss them.')
      : [
          t(
            'Request, business and message ids that it holds can be used a second time, so a repeated call can start a second instance. Its instances and messages are out of reach. Messages that were offered to it are kept, and so are the newest 10,000 signals of each partition. Later messages wait only within their time to live. Its data is not deleted: if it returns, you can activate it.',
          ),
          t(
            'If it has a standby, promote that instead, which keeps its ids. If it is only cut off, its instances, timers and workers go on there. Instances that were moving to it stay frozen until you activate or remove it.',
          ),
          t(
            'After its removal, instances that were moving to it lack the messages, variables and job results that their copies there have taken.',
          ),
          t('Its instances get no messages until you activate it, even if it is back and its jobs run.'),
          t('Its schedules are gone until you set them again. If it is only cut off, it goes on starting them.'),
        ].join(' '),
    button: t('Accept this, and declare it lost'),
    run: () => change(`/${id}/loss`),
  });

const askToForceHome: Ask = ({ clusterId: id }) =>
  ask({
    title: t('Make cluster {id} the home', { id }),
    preview: [
      t('Deployments that it has not received are deleted everywhere, version numbers skip 1,000, and a timer start event can fire twice.'),
      t(
        'A former home that is only cut off goes on firing timer start events: stop it if you can. Suspensions and job limits are those that the new home has.',
      ),
    ].join(' '),
    button: t('Accept this, and force it'),
    run: () => change(`/${id}/forced-home`),
  });

/** The buttons for what is possible with one cluster. */
export function ClusterActions({ cluster, fleet }: { readonly cluster: FleetCluster; readonly fleet: Fleet }): JSX.Element {
  const { clusterId, state, reachable, foreign, restored: isRestored } = cluster;
  const isHome = clusterId === fleet.homeId;
  const isHomeDown = fleet.clusters.some((one) => one.clusterId === fleet.homeId && one.reachable === false);
  const actions = [
    ['Weight…', askForWeight, state === 'active' || state === 'joining'],
    ['Drain…', askToDrain, state === 'active' || state === 'joining'],
    ['Move instances…', () => askToMove(cluster, fleet), targetsOf(cluster, fleet).length > 0],
    ['Activate…', askToActivate, state === 'draining' || state === 'lost' || (isRestored && !isHome)],
    ['Remove…', askToRemove, state === 'draining' || state === 'lost'],
    ['Lost…', askIfLost, state !== 'lost' && reachable === false && !isHome],
    ['Make home…', askToForceHome, isHome ? isRestored : isHomeDown && reachable === true && state === 'active' && !foreign],
  ] as const;
  return (
    <span class="row">
      {actions.map(
        ([name, open, isPossible]) =>
          isPossible && (
            <ActionButton allowed={may('administer')} key={name} onClick={() => open(cluster)}>
              {t(name)}
            </ActionButton>
          ),
      )}
    </span>
  );
}
