/**
 * The type of a handler for an operation that is one command. The files in `commands/` implement it. Its `operation` is a row of the table
 * in `operations.ts`, which says how the command is routed: by `key`, by `routingKey` (a hash of an id or correlation key), `anywhere`, to
 * the `home` (the deployment partition or cluster), or to `all`.
 */

import type { AnyCommand, AnyRecord } from '../../../../core/protocol/record.ts';
import { status } from '../../../../core/protocol/status.ts';
import type { Partition, SubmitOptions } from '../../../partition/replica/partition.ts';
import type { Caller } from '../authorization/caller.ts';
import type { CarriedRouting, FleetRouting, Operation } from '../operations/operations.ts';
import type { CommandCodec } from '../requests/command-codec.ts';
import { type Refusal, refuse } from '../requests/refusal.ts';
import type { GatewayContext } from './gateway-context.ts';

type NotCarried = Exclude<FleetRouting, CarriedRouting>;

type Keyed<Request> = { readonly keyOf: (request: Request) => bigint; readonly routingKeyOf?: undefined };
type Unkeyed = { readonly keyOf?: undefined; readonly routingKeyOf?: undefined };

/** An operation that a proxy forwards to a cluster, and what its routing reads from a request. */
type Carried<Request> =
  | ({ readonly operation: Operation<'key', 'key'> } & Keyed<Request>)
  | {
      readonly operation: Operation<'routingKey', 'routingKey'>;
      readonly keyOf?: undefined;
      readonly routingKeyOf: (request: Request) => string;
    }
  // A routing key that is not empty binds the command to the partition that owns the routing key.
  | {
      readonly operation: Operation<'anywhere', 'anywhere'>;
      readonly keyOf?: undefined;
      readonly routingKeyOf?: (request: Request) => string;
    }
  | ({ readonly operation: Operation<'home', 'home' | 'all'> } & Unkeyed);

/** An operation whose commands are made in the cluster that runs them. */
type Local<Request> =
  | ({ readonly operation: Operation<'key', NotCarried> } & Keyed<Request>)
  | ({ readonly operation: Operation<'home', NotCarried> | Operation<'all'> } & Unkeyed);

/** The compiler checks that the row, `keyOf`, `routingKeyOf` and `codec` fit. */
type Routed<Request, Response> =
  (Carried<Request> & { readonly codec: CommandCodec<Request, Response> }) | (Local<Request> & { readonly codec?: undefined });

/** The handler of an operation that is one command: where it goes, how to make the command, and how to make the response. */
export type CommandRpc<Request, Response> = Routed<Request, Response> & CommandSteps<Request, Response>;

/** How a request becomes a command, and its answer a response. */
export interface CommandSteps<Request, Response> {
  /** Name of the method in metrics and messages. */
  readonly name: string;
  /** The operation whose permission a request needs, if that depends on the request. */
  permissionOf?(request: Request): Operation;
  /**
   * For a request whose answer is the result of an instance, which comes later than the answer of the command: how long
   * to wait, ms. With 0 or less, it is the time-out of the gateway. Undefined for other requests.
   */
  resultTimeoutOf?(request: Request): bigint | undefined;
  /** Whether the request creates a run on behalf of accepted work, which is admitted more readily than new work when space is short. */
  allowanceOf?(request: Request): SubmitOptions['allowance'];
  /** Whether the leader refuses this message or outcome if it has a plain value for an encrypted variable of its target. */
  keepsSealed?(request: Request): boolean;
  /** Checks the request and makes the command. Nothing was written when it returns a refusal. */
  prepare(request: Request, context: GatewayContext): AnyCommand | Refusal;
  /** For a command that does more than its operation says: refuses it, or returns it limited to what the caller may do. */
  authorize?(command: AnyCommand, caller: Caller): AnyCommand | Refusal;
  /**
   * Makes the response from the record that answers the command. `position` is where the command
   * was written: a later read that must see its effect has to wait for it.
   */
  respond(record: AnyRecord, partition: Partition, context: GatewayContext, request: Request, position: number): Response | Refusal;
  /** Makes the refusal from a rejection. Default: the status that belongs to the type of the rejection. */
  rejected?(record: AnyRecord): Refusal;
}

/**
 * Narrows a record to its value type. The engine answers a command with no other type, so a refusal
 * here means a fault of the broker.
 */
export function expectRecord<T extends AnyRecord['valueType']>(record: AnyRecord, type: T): Extract<AnyRecord, { valueType: T }> | Refusal {
  if (record.valueType === type) return record as Extract<AnyRecord, { valueType: T }>;
  return refuse(status.INTERNAL, `internal error: the command was answered with a record of ${record.valueType}, not ${type}`);
}
