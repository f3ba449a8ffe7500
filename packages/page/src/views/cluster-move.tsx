/** Moves instances out of a cluster: asks which ones and where to, says how many they are, and begins. */
import type { Fleet, FleetCluster } from '../api.ts';
import { begin, counted, type Wanted } from '../batches.ts';
import { ask, type Values } from '../parts/dialog.tsx';
import { t } from '../words.ts';

/** Most instances of one batch operation. */
const ITEMS_MAX = 100_000;

/** The clusters to which the instances of one can move now. */
export function targetsOf(source: FleetCluster, { clusters }: Fleet): readonly FleetCluster[] {
  if (source.report === null || (source.state !== 'active' && source.state !== 'draining')) return [];
  return clusters.filter(({ clusterId, state, report }) => clusterId !== source.clusterId && state === 'active' && report !== null);
}

export function askToMove(source: FleetCluster, fleet: Fleet): void {
  const targets = targetsOf(source, fleet).map(({ clusterId: id }) => ({ value: String(id), label: t('Cluster {id}', { id }) }));
  ask({
    title: t('Move instances out of cluster {id}', { id: source.clusterId }),
    fields: [
      { name: 'target', label: t('Target'), options: [{ value: '', label: t('Any other active cluster') }, ...targets] },
      { name: 'process', label: t('Only the process with this id') },
      {
        name: 'signals',
        label: t('Instances that wait for a signal'),
        options: [
          { value: '', label: t('Leave them') },
          { value: 'move', label: t('Move them: they can miss a signal, or get it twice') },
        ],
      },
    ],
    button: t('Count them'),
    run: (values) => confirmMove(source, values),
  });
}

async function confirmMove({ clusterId: id, state }: FleetCluster, { target = '', process = '', signals }: Values): Promise<void> {
  const processDefinitionId = process.trim();
  const withMessages = state === 'draining' && processDefinitionId === '';
  const wanted: Wanted = {
    type: 'MOVE_PROCESS_INSTANCE',
    instances: processDefinitionId === '' ? { parentProcessInstanceKey: { $exists: false } } : { processDefinitionId },
    limit: ITEMS_MAX,
    plan: {
      sourceClusterId: id,
      ...(target !== '' && { targetClusterId: Number(target) }),
      allowsSignals: signals === 'move',
      withMessages,
    },
  };
  const { n } = await counted(wanted);
  if (n === 0 && !withMessages) throw new Error(t('No running root instance of this cluster matches.'));
  ask({
    title: t('Move {n} instances out of cluster {id}', { n, id }),
    preview: (
      <>
        {t('Each pauses for a moment, and continues under a new key with all that it has called. Old keys keep working.')}{' '}
        {withMessages && t('The buffered messages move, too.')}
      </>
    ),
    button: t('Move them'),
    run: () => begin({ ...wanted, limit: n }),
  });
}
