/** Encodes and decodes the machine-readable reason of a refusal, which travels between processes in the details of a gRPC status. */
import { reasonOfText } from '../../../../core/protocol/legacy-texts.ts';
import type { Status } from '../../../../core/protocol/status.ts';
import { decodeReason, encodeStatus } from '../../../platform/rpc-status.ts';
import { type Refusal, refuse } from './refusal.ts';

/** Undefined for a refusal without a reason. `message`: that of the call. Items leave it out. */
export function statusDetails({ code, reason }: Refusal, message = ''): Buffer | undefined {
  return reason && encodeStatus(code, reason, message);
}

/** The member `statusDetails` of an item of a batch or a stream. An item without a reason does not have it. */
export function itemDetails(refusal: Refusal): { readonly statusDetails?: Buffer } {
  const details = statusDetails(refusal);
  return details === undefined ? {} : { statusDetails: details };
}

/**
 * Rebuilds a refusal that another process has sent. An older build or Zeebe sends no details, so the reason is then read from the message.
 */
export function receivedRefusal(code: number, problem: string, details: Buffer | undefined): Refusal {
  return refuse(code as Status, problem, (details && decodeReason(details)) ?? reasonOfText(problem));
}
