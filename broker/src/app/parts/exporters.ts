/**
 * Start-up steps for the readers of the log: the exporters, and the read model (the queryable history), which a built-in exporter writes.
 */
import { Exporting } from '../../shell/downstream/exporting.ts';
import { RemoteHistory } from '../../shell/downstream/read-model/copy/remote-history.ts';
import { MergedReadModel } from '../../shell/downstream/read-model/merged-read-model.ts';
import { PartitionAnswers } from '../../shell/downstream/read-model/partition-answers.ts';
import { answerQueries, remoteQueries } from '../../shell/downstream/read-model/remote-queries.ts';
import type { Assembly } from '../assembly.ts';

/** Creates the exporters. Their threads start while the replicas open. */
export function exporters(assembly: Assembly): void {
  const { config, platform, log } = assembly.environment;
  const connection = assembly.find('connection');
  const otherHistories = connection && new RemoteHistory(connection, config.nodeId);
  const exporting = new Exporting({ settings: config, platform, log, member: assembly.get('member'), otherHistories });
  otherHistories?.serve(exporting.answers, exporting.copies, config.clusterId);
  assembly.provide('exporting', exporting);
  assembly.reportHealth(() => exporting.components());
  assembly.onStop(() => exporting.close());
}

/** Answers queries about all partitions of the cluster. */
export function readModel(assembly: Assembly): void {
  const { config } = assembly.environment;
  if (config.readModel === 'off') return;
  const { usable, requests } = assembly.get('member');
  const connection = assembly.find('connection');
  const local = assembly.find('exporting')?.answers;
  if (local !== undefined) answerQueries(requests, local);
  const answers = new PartitionAnswers({
    // Partitions can be added while the cluster runs.
    get partitions() {
      return usable.all.map(({ number }) => number);
    },
    hasRemovals: () => usable.removal !== undefined,
    local,
    askOther: connection && remoteQueries(requests, connection.topology, config.clusterId),
  });
  assembly.provide('readModel', new MergedReadModel(answers));
}
