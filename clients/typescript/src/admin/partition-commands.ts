/** Scales a cluster in. Millrace only: other gateways and proxies answer UNIMPLEMENTED. */
import { PartitionsService, type PartitionRemoval as WireRemoval } from '@millrace/proto/v1/partitions';
import type { Transport } from '../calls/transport.ts';
import type { CallOptions } from '../options.ts';
import { keyFromWire, type ProcessInstanceKey } from '../values/keys.ts';

/** Which partitions to remove. */
export interface RemovePartitionsRequest {
  /** The number of partitions that remain. Passing the current number cancels a removal. */
  readonly partitionCount: number;
  /** Changes nothing, and returns what would have to move. Default false. */
  readonly dryRun?: boolean | undefined;
  /** Deletes the partitions without waiting until their history has expired. Default false. */
  readonly dropHistory?: boolean | undefined;
  /** Also moves instances that wait for a signal. One that is broadcast meanwhile may be missed or arrive twice. Default false. */
  readonly allowSignals?: boolean | undefined;
}

/** The progress of a removal of partitions. */
export interface PartitionRemoval {
  /** Number of partitions afterwards. */
  readonly partitionCount: number;
  /** Number of partitions before. */
  readonly previousCount: number;
  /** Running process instances that are left in the removed partitions, called ones included. */
  readonly instances: number;
  /** Buffered messages that are left there. */
  readonly messages: number;
  /** Whether all instances and messages have moved. */
  readonly drained: boolean;
  /** Whether only instances are left that cannot move. */
  readonly blocked: boolean;
  /** What the next step waits for, as sentences. */
  readonly waits: readonly string[];
  /** Up to 20 instances of each partition that cannot move. */
  readonly unmovable: readonly { readonly processInstanceKey: ProcessInstanceKey; readonly reason: string }[];
}

/** The commands that remove partitions. */
export interface PartitionCommands {
  /**
   * Begins to remove the highest partitions, or changes the removal that is under way. It resolves at once, with undefined if
   * all partitions stay, and the cluster goes on by itself. FAILED_PRECONDITION if the number is out of range, partitions are
   * being added or deleted, the cluster is in a fleet, or an upgrade is not finalized.
   *
   * @example
   * await client.removePartitions({ partitionCount: 3 });
   */
  removePartitions(request: RemovePartitionsRequest, options?: CallOptions): Promise<PartitionRemoval | undefined>;
  /**
   * Resolves with the progress of the removal, or with undefined if none is under way.
   *
   * @example
   * const removal = await client.partitionRemoval();
   */
  partitionRemoval(request?: Readonly<Record<never, never>>, options?: CallOptions): Promise<PartitionRemoval | undefined>;
}

const IDEMPOTENT = { idempotent: true };

/** Creates the commands on top of a transport. */
export function createPartitionCommands(transport: Transport): PartitionCommands {
  return {
    async removePartitions({ partitionCount, dryRun = false, dropHistory = false, allowSignals = false }, options) {
      const request = { partitionCount, dryRun, dropHistory, allowSignals };
      return fromWire((await transport.unary(PartitionsService.removePartitions, request, IDEMPOTENT, options)).removal);
    },
    async partitionRemoval(_request, options) {
      return fromWire((await transport.unary(PartitionsService.getPartitionRemoval, {}, IDEMPOTENT, options)).removal);
    },
  };
}

function fromWire(removal: WireRemoval | undefined): PartitionRemoval | undefined {
  return (
    removal && {
      ...removal,
      unmovable: removal.unmovable.map((one) => ({ ...one, processInstanceKey: keyFromWire(one.processInstanceKey) })),
    }
  );
}
