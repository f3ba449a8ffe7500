/** Shows a notice above every view for each cluster behind the proxy whose data is missing from that view. */
import type { JSX } from 'preact';
import { missingClusters } from '../fleet.ts';
import { t } from '../words.ts';

const TEXTS = {
  unavailable: 'Cluster {id} cannot be asked. Its instances are missing here, and actions on all instances leave them out.',
  foreign: 'Cluster {id} is foreign. Its instances are not shown here.',
  lost: 'Cluster {id} is declared lost. Its instances are not shown here.',
} as const;

export function MissingClusters(): JSX.Element {
  return (
    <>
      {missingClusters.value.map(({ clusterId, cause, reason }) => (
        <div key={clusterId} class={cause === 'unavailable' ? 'notice lost' : 'notice'} role="status" title={reason}>
          {t(TEXTS[cause], { id: clusterId })} <a href="/clusters">{t('Clusters')}</a>
        </div>
      ))}
    </>
  );
}
