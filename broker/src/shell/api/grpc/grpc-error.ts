/** Turns refusals into the failures of gRPC calls. */

import type { Refusal } from '../../gateway/service/requests/refusal.ts';
import { statusDetails } from '../../gateway/service/requests/status-details.ts';
import type { Failure } from '../wire/calls.ts';

/**
 * Longest status text as it is sent, percent-encoded, in bytes. Clients limit all headers together to 8 KiB, and beyond
 * that report RESOURCE_EXHAUSTED in place of the status.
 */
const ENCODED_DETAILS_BYTES_MAX = 6144;
/** The lower limit for a refusal with a typed reason, whose status details repeat the text in base64. */
const ENCODED_WITH_REASON_BYTES_MAX = 2560;

/** A refusal in the form that grpc-js takes. A text that is too long for a header is cut. */
export function grpcError(refusal: Refusal): Failure {
  const { code, problem, reason } = refusal;
  if (reason === undefined) return { code, details: withinHeader(problem.toWellFormed(), ENCODED_DETAILS_BYTES_MAX) };
  const details = withinHeader(problem.toWellFormed(), ENCODED_WITH_REASON_BYTES_MAX);
  return { code, details, statusDetails: statusDetails(refusal, details) };
}

/** Cuts a text to fit. It measures with `encodeURI`, which grpc-js uses, and which is never shorter than our own server's encoding. */
function withinHeader(text: string, bytesMax: number): string {
  if (encodeURI(text).length <= bytesMax) return text;
  let kept = '';
  let bytes = '...'.length;
  for (const character of text) {
    bytes += encodeURI(character).length;
    if (bytes > bytesMax) break;
    kept += character;
  }
  return `${kept}...`;
}
