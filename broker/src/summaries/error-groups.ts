/** Joins the groups of incidents that are one outage in several versions of a process. The page and `millrace` share it. */
import { commonMessage } from '../core/protocol/error-pattern.ts';

/** What the statistic `errors` says about one error at one element of one process definition. */
interface VersionErrors {
  /** If it is given, the groups of tenants stay apart. */
  readonly tenantId?: string;
  readonly processDefinitionId: string;
  readonly elementId: string;
  readonly errorType: string;
  readonly errorHashCode: number;
  readonly incidentCount: number;
  readonly processInstanceCount: number;
  readonly firstCreationTime: string;
  readonly lastCreationTime: string;
  readonly lastCompletionTime: string | null;
  readonly errorPattern: string;
  readonly commonErrorMessage?: string;
  readonly errorMessage: string;
  readonly lastErrorMessage: string;
}

/** Returns one group for each process, element and error, the largest first. */
export function acrossVersions<Group extends VersionErrors>(groups: readonly Group[]): readonly Group[] {
  const joined = new Map<string, Group>();
  for (const group of groups) {
    const name = JSON.stringify([group.tenantId, group.processDefinitionId, group.elementId, group.errorType, group.errorHashCode]);
    const known = joined.get(name);
    joined.set(name, known === undefined ? group : together(known, group));
  }
  return [...joined.values()].sort((left, right) => right.incidentCount - left.incidentCount);
}

/** Adds up two groups. What cannot be added is that of the first. */
export function together<Group extends VersionErrors>(one: Group, other: Group): Group {
  return {
    ...one,
    incidentCount: one.incidentCount + other.incidentCount,
    processInstanceCount: one.processInstanceCount + other.processInstanceCount,
    firstCreationTime: lower(one.firstCreationTime, other.firstCreationTime),
    lastCreationTime: higher(one.lastCreationTime, other.lastCreationTime),
    lastCompletionTime: higher(one.lastCompletionTime ?? '', other.lastCompletionTime ?? '') || null,
    commonErrorMessage: commonMessage(messageOf(one), messageOf(other)),
    errorMessage: lower(one.errorMessage, other.errorMessage),
    lastErrorMessage: higher(one.lastErrorMessage, other.lastErrorMessage),
  };
}

/** Returns the message of a group, with a # for each number that is not the same in all of its messages. */
export function messageOf({ errorMessage, lastErrorMessage, errorPattern, commonErrorMessage }: VersionErrors): string {
  return errorMessage === lastErrorMessage ? errorMessage : (commonErrorMessage ?? errorPattern);
}

function lower(one: string, other: string): string {
  return one < other ? one : other;
}

function higher(one: string, other: string): string {
  return one > other ? one : other;
}
