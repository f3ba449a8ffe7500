/**
 * REST operations that erase the instances, messages and schedules of one customer. The client repeats the first until it is done, and then
 * passes its receipt (log positions) to the second, which checks that the brokers have rewritten their history files.
 */
import { PURGE_START_MS_MAX } from '../../../../core/engine/state/erasures.ts';
import { status } from '../../../../core/protocol/status.ts';
import { eraseStep, type Findings, findErasable } from '../../../gateway/service/erasure/erase.ts';
import { erasureDenial } from '../../../gateway/service/erasure/erasure-denial.ts';
import { isRunning } from '../../../gateway/service/erasure/history-search.ts';
import { subjectOf } from '../../../gateway/service/erasure/subject.ts';
import { refuse } from '../../../gateway/service/requests/refusal.ts';
import { POSITION_HEADER } from '../../http/position-header.ts';
import { accepted, invalidRequest, refusedRequest } from '../../http/problem-document.ts';
import { positionsFrom } from '../connection-writes.ts';
import { type Operation, readBody, requesterOf, writeJson } from '../operation.ts';
import { anything, flag, integer, key, list, nullable, object, optional, text } from '../shape.ts';
import { withUniqueMembers } from '../unique-members.ts';

/** How long erased data may stay in the log, in milliseconds: until the purge of the log begins, and five minutes for the purge itself. */
const LOG_KEPT_MS = PURGE_START_MS_MAX + 5 * 60_000;

const stepBody = object({
  variable: text,
  value: anything,
  tenantId: optional(text),
  includesIds: optional(flag),
  includesShared: optional(flag),
  includesMentions: optional(flag),
  isDryRun: optional(flag),
});

const stepAnswer = object({
  isDone: flag,
  batchOperationKey: optional(key),
  receipt: optional(text),
  instances: list(object({ processInstanceKey: key, processDefinitionId: text, isRunning: flag })),
  messages: list(object({ messageKey: key, name: text, isBuffered: flag })),
  schedules: list(text),
  sharedInstanceKeys: list(key),
  evaluationCount: integer,
  sameIdCount: integer,
  otherPaths: list(text),
  similarValuePaths: list(text),
  seesAllTenants: flag,
  tenantId: optional(text),
  clusterIdentities: list(text),
  sealedInstanceKeys: list(key),
  unsearched: list(text),
  uncovered: list(text),
  copies: object({ logKeptMs: integer, hasPostgres: flag, hasArchive: flag, archiveKeptMs: nullable(integer), exporters: list(text) }),
});

const confirmationBody = object({ receipt: text });

function findingsOf({
  instances,
  messages,
  schedules,
  evaluations,
  sharedKeys,
  sameIdCount,
  otherPaths,
  similarValuePaths,
  tenantId,
  sealedKeys,
  unsearched,
  uncovered,
  view,
}: Findings): object {
  const { hasPostgres, archiveKeptMs, exporters } = view;
  return {
    instances: instances.map((one) => ({
      processInstanceKey: one.processInstanceKey,
      processDefinitionId: one.processDefinitionId,
      isRunning: isRunning(one),
    })),
    messages: messages.map(({ messageKey, name, state }) => ({ messageKey, name, isBuffered: state === 'BUFFERED' })),
    schedules: schedules.map(({ id }) => id),
    sharedInstanceKeys: sharedKeys,
    evaluationCount: evaluations.length,
    sameIdCount,
    otherPaths,
    similarValuePaths,
    seesAllTenants: view.seesAllTenants,
    tenantId,
    clusterIdentities: view.identities,
    sealedInstanceKeys: sealedKeys,
    unsearched,
    uncovered,
    copies: {
      logKeptMs: LOG_KEPT_MS,
      hasPostgres,
      hasArchive: archiveKeptMs !== 0n,
      // A full backup that is taken before the log is purged may still have the data, so that time is added.
      archiveKeptMs: archiveKeptMs > 0n ? Number(archiveKeptMs) + LOG_KEPT_MS : null,
      exporters,
    },
  };
}

export const erasureOperations: readonly Operation[] = [
  {
    id: 'erase',
    method: 'POST',
    path: '/erasure',
    summary: 'Takes the next step in erasing all that has a value in a variable. Repeat it until isDone. With isDryRun, it only searches.',
    body: stepBody.schema,
    answer: stepAnswer.schema,
    run: async (request, bytes, { gateway, otherClusters }) => {
      const { variable, value, tenantId, ...flags } = readBody(withUniqueMembers(stepBody), bytes);
      const { includesIds = false, includesShared = false, includesMentions = false, isDryRun = false } = flags;
      const subject = accepted(subjectOf(variable, value));
      const wanted = { subject, tenantId: tenantId || undefined, includesIds, includesShared, includesMentions, isDryRun };
      if (((await otherClusters?.())?.size ?? 0) > 0)
        throw refusedRequest(
          refuse(status.FAILED_PRECONDITION, 'other clusters of the fleet may have the data, too: send this to a proxy'),
        );
      const requester = requesterOf(request);
      const found = accepted(await findErasable(wanted, gateway, requester, request.signal));
      if (isDryRun) return { body: writeJson({ isDone: false, ...findingsOf(found) }) };
      const { isDone, batchOperationKey, positions } = accepted(await eraseStep(found, gateway, requester));
      const written = positions.map(({ partitionId, position }) => `${partitionId}=${position}`).join(',');
      return {
        headers: written === '' ? {} : { [POSITION_HEADER]: written },
        body: writeJson({ isDone, batchOperationKey, receipt: isDone ? written : undefined, ...findingsOf(found) }),
      };
    },
  },
  {
    id: 'confirmErasure',
    method: 'POST',
    path: '/erasure/confirmation',
    summary: 'Says which brokers still have erased data in the files of their history.',
    body: confirmationBody.schema,
    answer: object({ pending: list(text), problems: list(text) }).schema,
    run: async (request, bytes, { gateway }) => {
      const awaited = positionsFrom(readBody(confirmationBody, bytes).receipt);
      if (awaited === undefined || awaited.length === 0) throw invalidRequest("'receipt' is not that of the last step of an erasure");
      const requester = requesterOf(request);
      const { pending, problems } = accepted(erasureDenial(requester) ?? (await gateway.repairs.inspectErasure(awaited, requester)));
      return { body: writeJson({ pending, problems }) };
    },
  },
];
