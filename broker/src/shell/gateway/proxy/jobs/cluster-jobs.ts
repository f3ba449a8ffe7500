/**
 * The interface through which a proxy gets jobs from one cluster: by a stream from ours, and by polls from one that speaks only Zeebe's
 * protocol. The proxy opens an *offer* for one kind of jobs and grants it credits, one for each job. A numbered *query* asks the cluster to
 * say when it has sent all jobs that wait right now.
 */
import { ActivateJobsRequest } from '@millrace/proto/gateway';
import type { JobSelection } from '../../service/context/job-source.ts';
import type { Refusal } from '../../service/requests/refusal.ts';

/** A job that a cluster has leased to this proxy. It must be confirmed or given back, once. */
export interface RelayedJob {
  /** An encoded `gateway_protocol.ActivatedJob`, with the keys that clients see. */
  readonly bytes: Buffer;
  readonly priority: number;
  /** Whether the cluster may have taken it back, so that it must not go to a worker. */
  readonly isLost: boolean;
  /** It was sent to a worker. */
  confirm(): void;
  /** It has reached no worker, and returns to its queue without using an attempt. */
  giveBack(): void;
}

/** Gets what a cluster says about an offer. Nothing is called during a call of the offer, or after its end. */
export interface OfferListener {
  /** Each job has used a credit. */
  jobs(jobs: readonly RelayedJob[]): void;
  /** All jobs that waited at the time of this query have come, and credits are left. */
  answered(query: number): void;
  /** The offer has ended. With a refusal, another one would end the same way. */
  ended(refusal: Refusal | undefined): void;
}

/** The right of a cluster to send jobs of one selection. */
export interface Offer {
  /** Adds credits, perhaps none. `query`: above 0, and rising, if an answer is wanted. */
  grant(credits: number, query: number): void;
  /** Says whether a worker waits for jobs that do not exist yet. That is assumed until the first call. */
  setWaiting?(isWaiting: boolean): void;
  withdraw(): void;
}

export interface ClusterJobs {
  /** Only a cluster that is up gets offers. */
  readonly isUp: boolean;
  open(selection: JobSelection, listener: OfferListener): Offer;
  /** Resolves when the cluster knows what has become of its jobs, or cannot be told. */
  close(): Promise<void>;
}

/** Returns a request for the jobs of a selection, without a count and a time-out of its own. */
export function requestOf({ timeoutMs, fetchVariables, tenantIds, ...rest }: JobSelection): ActivateJobsRequest {
  return {
    ...ActivateJobsRequest.decode(new Uint8Array()),
    ...rest,
    timeout: BigInt(timeoutMs),
    fetchVariable: [...fetchVariables],
    tenantIds: [...tenantIds],
  };
}
