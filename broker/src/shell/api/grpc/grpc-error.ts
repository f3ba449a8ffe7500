/** Turns refusals into the failures of gRPC calls. */

import type { Status } from '../../../core/protocol/status.ts';
import { wellFormed } from '../../../core/protocol/text-encoding.ts';
import type { Refusal } from '../../gateway/service/refusal.ts';

/**
 * Longest status text as it is sent, percent-encoded, in bytes. Clients limit all headers together to 8 KiB, and beyond
 * that report RESOURCE_EXHAUSTED in place of the status.
 */
const ENCODED_DETAILS_BYTES_MAX = 6144;

/** A refusal in the form that grpc-js takes. A text that is too long for a header is cut. */
export function grpcError({ code, problem }: Refusal): { readonly code: Status; readonly details: string } {
  return { code, details: withinHeader(wellFormed(problem)) };
}

/** `encodeURI` is what grpc-js sends, and no shorter than the encoding of our own server. */
function withinHeader(text: string): string {
  if (encodeURI(text).length <= ENCODED_DETAILS_BYTES_MAX) return text;
  let kept = '';
  let bytes = '...'.length;
  for (const character of text) {
    bytes += encodeURI(character).length;
    if (bytes > ENCODED_DETAILS_BYTES_MAX) break;
    kept += character;
  }
  return `${kept}...`;
}
