/** A cluster's end of the history queries that a proxy makes. It applies this cluster's access rules to the caller behind the proxy. */

import { isProblem } from '../../../../core/protocol/problem.ts';
import type { AskRequest } from '../../../../gen/proto/millrace/fleet/v1/queries.ts';
import type { Gathered } from '../../../downstream/read-model/answer-source.ts';
import { MergedReadModel } from '../../../downstream/read-model/merged-read-model.ts';
import { readQuery } from '../../../downstream/read-model/queries/checked-query.ts';
import { firstOfPages } from '../../../downstream/read-model/queries/merge.ts';
import { orderOf } from '../../../downstream/read-model/queries/order.ts';
import { rangeOf } from '../../../downstream/read-model/queries/partition-queries.ts';
import type { Answers, Query } from '../../../downstream/read-model/queries/thread-messages.ts';
import { invalid } from '../../../downstream/read-model/queries/values.ts';
import type { QueryProblem, VisiblePart } from '../../../downstream/read-model/queries.ts';
import type { Caller } from '../authorization/caller.ts';
import type { GatewayContext } from '../context/gateway-context.ts';
import { NO_HISTORY } from '../dispatch/queries.ts';
import { type Operation, type OperationName, operations } from '../operations/operations.ts';

/** Returns the answers of the partitions, for the proxy to merge with those of other clusters. */
export async function answerProxy(
  { json, operation: name, after, timeoutMs }: AskRequest,
  context: GatewayContext,
  caller: Caller | undefined,
  signal: AbortSignal,
): Promise<Gathered | QueryProblem> {
  const readModel = context.readModel?.();
  if (!(readModel instanceof MergedReadModel)) return { kind: 'unavailable', problem: NO_HISTORY.problem, isLasting: true };
  const operation = askingOperation(name);
  if (operation === undefined) return invalid(`'${name}' is no operation that reads the history`);
  const grant = caller?.grant(operation);
  if (grant?.refusal !== undefined) return { kind: 'denied', problem: grant.refusal.problem };
  const sent = readQuery(json);
  if (isProblem<QueryProblem>(sent)) return sent;
  const { question: query, partitions } = sent;
  const visible = inBoth(sent.visible, grant?.limits);
  const found = await readModel.source.ask(query, { after, timeoutMs, signal, partitions, visible });
  return isProblem<QueryProblem>(found) ? found : { ...found, answers: shortened(query, found.answers) };
}

/**
 * The operation that a query is made for. It must need `read` or `operate`: others, such as `topology`, would bypass the caller's limits.
 */
function askingOperation(name: string): Operation | undefined {
  const operation: Operation | undefined = Object.hasOwn(operations, name) ? operations[name as OperationName] : undefined;
  return operation?.permission.every((needed) => needed === 'read' || needed === 'operate') === true ? operation : undefined;
}

type Visible = readonly VisiblePart[] | undefined;

function inBoth(left: Visible, right: Visible): Visible {
  if (left === undefined || right === undefined) return left ?? right;
  return left.flatMap((one) =>
    right.map((other) => ({ tenantIds: shared(one.tenantIds, other.tenantIds), processIds: shared(one.processIds, other.processIds) })),
  );
}

function shared(left: readonly string[] | undefined, right: readonly string[] | undefined): readonly string[] | undefined {
  return left === undefined || right === undefined ? (left ?? right) : left.filter((name) => right.includes(name));
}

/** Each partition has answered a search with a whole page. Only the first items of all can be on the proxy's page. */
function shortened(query: Query, answers: Gathered['answers']): Gathered['answers'] {
  if (query.kind !== 'search') return answers;
  const { sort, page } = query.search;
  const [order, range] = [orderOf(query.collection, sort), rangeOf(page)];
  if (isProblem(order) || isProblem(range)) return answers;
  return [firstOfPages(answers as readonly Answers['search'][], order, range.from + range.limit, page?.before !== undefined)];
}
