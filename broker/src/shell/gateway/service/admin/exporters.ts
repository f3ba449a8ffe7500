/** Shows the exporters, and pauses, resumes or drops one of them, or lets it skip a record. */
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import { status } from '../../../../core/protocol/status.ts';
import { READ_MODEL } from '../../../downstream/exporters/exporter-spec.ts';
import type { ExporterStatus } from '../../../downstream/exporters/exporter-thread.ts';
import { EXPORTER_ACTIONS, type ExporterChange, type Exporters } from '../../../downstream/exporters/exporters.ts';
import type { ClusterView, ExporterView } from '../context/gateway-context.ts';
import type { Requester } from '../context/submit.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';

/** What these operations need of a broker. They need no gateway, so they work while the partitions recover. */
export interface ExporterHost {
  readonly cluster: ClusterView;
  /** Undefined until the exporters were started. */
  exporting():
    | {
        readonly exporters: Pick<Exporters, 'status'>;
        /** Changes an exporter on all brokers. Resolves with false if none has it. */
        readonly changes: { change(change: ExporterChange): Promise<boolean | Problem> };
      }
    | undefined;
}

interface ExporterList {
  /** Those of this broker. */
  readonly exporters: readonly ExporterStatus[];
  /** A broker that does not answer has no `exporters`. */
  readonly brokers:
    | readonly { nodeId: number; partitionIds: readonly number[]; exporters: readonly ExporterView[] | undefined }[]
    | undefined;
}

/** Returns the state of each exporter, and how far it is with each partition. */
export async function listExporters({ asksAllBrokers }: { readonly asksAllBrokers: boolean }, host: ExporterHost): Promise<ExporterList> {
  const asked = asksAllBrokers ? await host.cluster.askBrokers() : undefined;
  const brokers = asked?.map(({ nodeId, partitions, exporters }) => ({ nodeId, partitionIds: partitions.map(({ id }) => id), exporters }));
  return { exporters: host.exporting()?.exporters.status() ?? [], brokers };
}

/** Changes an exporter on all brokers. Resolves with undefined when that is done. */
export async function changeExporter(
  request: { readonly name: string; readonly action: string },
  host: ExporterHost,
  { caller }: Requester,
): Promise<Refusal | undefined> {
  const { name } = request;
  const action = EXPORTER_ACTIONS.find((one) => one === request.action);
  if (action === undefined) return refuse(status.INVALID_ARGUMENT, `'action' must be one of ${EXPORTER_ACTIONS.join(', ')}`);
  if (action === 'skip' && name === READ_MODEL)
    return refuse(status.INVALID_ARGUMENT, 'the history cannot skip a record: later ones build on it');
  const changed = await host.exporting()?.changes.change({ name, action, caller: caller?.name });
  if (isProblem(changed)) return refuse(status.UNAVAILABLE, changed.problem);
  return changed === true ? undefined : refuse(status.NOT_FOUND, `there is no exporter with the name '${name}'`);
}
