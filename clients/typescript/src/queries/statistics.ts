/**
 * The types of `client.statistics`: predefined aggregate queries. For each, `about` is its parameters and `item` is one row of its result.
 */
import type { Freshness } from './search.ts';

/** The answer to a query for counts. */
export interface StatisticsAnswer<T> extends Freshness {
  readonly items: readonly T[];
}

/** The names of the statistics, with what they are asked about and what an item says. */
export interface Statistics {
  /**
   * Open incidents, grouped by process, element and message. Messages that differ only in their numbers are
   * one group. The largest group first.
   */
  readonly errors: {
    /** `filter` selects incidents, with the fields of `client.incidents`. */
    readonly about: { readonly filter?: object };
    readonly item: {
      readonly processDefinitionId: string;
      readonly elementId: string;
      readonly errorType: string;
      readonly incidentCount: number;
      readonly processInstanceCount: number;
      readonly firstCreationTime: string;
      readonly lastCreationTime: string;
      /** When the element last completed in any instance. If that is later than the incidents, the element works again. */
      readonly lastCompletionTime: string | null;
      /** The message with a # for each number and each hexadecimal id. */
      readonly errorPattern: string;
      /** The message with a # only for the numbers and ids that differ in the group. */
      readonly commonErrorMessage?: string;
      /** The same for all messages with this pattern. */
      readonly errorHashCode: number;
      /** The first and the last of the messages, in the order of their characters. If they are equal, all are. */
      readonly errorMessage: string;
      readonly lastErrorMessage: string;
    };
  };
  /** Jobs that are not finished, grouped by type and process. */
  readonly jobs: {
    readonly about: { readonly type?: string; readonly withLeases?: boolean };
    readonly item: {
      readonly type: string;
      readonly processDefinitionId: string;
      readonly tenantId: string;
      /** Jobs that wait for a worker, run or back off. */
      readonly waiting: number;
      /** Those of them that back off. Absent: none. */
      readonly backingOff?: number;
      /** The error of a job that has failed three times and will be retried, if no job of its task has completed since. */
      readonly repeatedError?: string;
      /** With `withLeases`: those of them that run. */
      readonly leased?: number;
      /** Those of them that have failed, and wait for their next try. */
      readonly retrying: number;
      /** Jobs without retries: each has an incident. */
      readonly failed: number;
      /** Jobs that do not count as waiting, because their instance or type is suspended. */
      readonly suspended?: number;
      /** Jobs that sleep, or wait for a message or a call. They are in no other number. Absent: none. */
      readonly parked?: number;
      /** When the longest wait for a worker began. */
      readonly oldestCreationTime: string | null;
    };
  };
  /** The results so far of the elements that a batch operation has retried. There is one item. */
  readonly retries: {
    readonly about: { readonly batchOperationKey?: string };
    readonly item: { readonly wentOn: number; readonly failedAgain: number /** Still at the step. */; readonly waiting: number };
  };
  /** The elements of all versions of a process, or of all processes, that an instance has reached. */
  readonly reachedElements: {
    readonly about: { readonly processDefinitionId?: string };
    readonly item: {
      readonly processDefinitionId: string;
      readonly elementId: string;
      /** The id if it has no name. */
      readonly elementName: string;
    };
  };
  /** Counts of the element instances of each element, in a process definition or in one instance. */
  readonly elements: {
    readonly about: { readonly processDefinitionKey?: string; readonly processInstanceKey?: string; readonly filter?: object };
    readonly item: {
      readonly elementId: string;
      readonly active: number;
      readonly completed: number;
      readonly canceled: number;
      /** Element instances with an open incident. */
      readonly incidents: number;
      /** Sum of the times of all completed ones, ms. */
      readonly completedMs: number;
      readonly lastCompletionTime: string | null;
    };
  };
  /** The active instances of each process definition. */
  readonly processInstances: {
    readonly about: { readonly processDefinitionId?: string };
    readonly item: {
      readonly processDefinitionId: string;
      readonly processDefinitionKey: string;
      readonly processDefinitionName: string | null;
      readonly processDefinitionVersion: number;
      readonly tenantId: string;
      readonly activeInstancesWithIncidentCount: number;
      readonly activeInstancesWithoutIncidentCount: number;
      /** They are in neither of the other counts. */
      readonly suspendedInstancesCount?: number;
    };
  };
}
