/**
 * The start-up step that runs the removal of partitions when a cluster is scaled in. It tells the runner which exporters, or the archive,
 * have not yet read all of a partition's log, so that the log is not deleted under them.
 */
import { RemovalRunner } from '../../shell/gateway/service/admin/removal/removal-runner.ts';
import type { Assembly } from '../assembly.ts';

export function partitionRemoval(assembly: Assembly): void {
  const lateReaders = (id: number): readonly string[] => {
    const exporters = assembly.get('exporting').exporters.status();
    const late = exporters.filter(({ partitions }) => partitions.find(({ partitionId }) => partitionId === id)?.behindRecords !== 0);
    return [
      ...late.map(({ name }) => `exporter ${name}`),
      ...(assembly.find('archiver')?.lacksRecords(id) === true ? ['the archive'] : []),
    ];
  };
  const runner = new RemovalRunner({ member: assembly.get('member'), gateway: assembly.get('gateway').context, lateReaders });
  assembly.onStop(() => runner.stop());
}
