/** A read model that asks databases in the thread of the test. */
import { isProblem } from '../../../broker/src/core/protocol/problem.ts';
import { MergedReadModel } from '../../../broker/src/shell/downstream/read-model/merged-read-model.ts';
import { PartitionAnswers } from '../../../broker/src/shell/downstream/read-model/partition-answers.ts';
import { PartitionQueries } from '../../../broker/src/shell/downstream/read-model/queries/partition-queries.ts';
import type { QueryProblem, ReadModel } from '../../../broker/src/shell/downstream/read-model/queries.ts';
import type { Database, Statements } from '../../../broker/src/shell/downstream/read-model/statements.ts';

/** A planted bug: a part of all statements, and what takes its place. */
export type SqlBug = readonly [right: string, wrong: string];

function* withBug<T>(statements: Statements<T>, bug: SqlBug): Statements<T> {
  let next = statements.next();
  while (next.done !== true) next = statements.next(yield { ...next.value, text: next.value.text.replaceAll(...bug) });
  return next.value;
}

/** `databases`: by the numbers of their partitions. The deployment partition is number 1. */
export function directReadModel(databases: ReadonlyMap<number, Database>, bug?: SqlBug): ReadModel {
  const answers = new PartitionAnswers({
    partitions: [...databases.keys()],
    local: undefined,
    async askOther(number, query, { visible }) {
      const database = databases.get(number) as Database;
      const statements = new PartitionQueries({ partitionId: number, number, deploymentPartition: 1 }, database.dialect).ask(
        query,
        visible,
      );
      const { answer } = await database.read(bug === undefined ? statements : withBug(statements, bug));
      return isProblem<QueryProblem>(answer) ? answer : { answers: [answer], behindMs: 0, completeSinceMs: undefined };
    },
  });
  return new MergedReadModel(answers);
}

/** Returns an answer, and throws if it is a problem. */
export function answered<T extends object>(answer: T | QueryProblem): T {
  if (isProblem<QueryProblem>(answer)) throw new Error(answer.problem);
  return answer;
}
