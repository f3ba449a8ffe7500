/**
 * Tells `millrace sweep` which offloaded payloads are still referenced, so that it can delete the others. The SDKs' payload codec stores
 * large values as objects outside the broker, and leaves their ids in variables.
 */
import { status } from '../../../../core/protocol/status.ts';
import { partialViewDenial } from '../../../gateway/service/queries/referenced-objects.ts';
import { refuse } from '../../../gateway/service/requests/refusal.ts';
import { accepted, invalidRequest, refusedRequest } from '../../http/problem-document.ts';
import { type Operation, readBody, requesterOf, writeJson } from '../operation.ts';
import { flag, integer, list, object, optional, text } from '../shape.ts';

const body = object({ after: optional(text), releasedWithinMs: optional(integer) });

export const listReferencedObjects: Operation = {
  id: 'listReferencedObjects',
  method: 'POST',
  path: '/referenced-objects',
  summary:
    "Lists the ids of the codec's objects that running work needs, or with releasedWithinMs the prefixes of those that it has needed. With hasMore, repeat it with the last id as after.",
  body: body.schema,
  answer: object({ ids: list(text), hasMore: flag, recordedMs: integer, identities: list(text) }).schema,
  run: async (request, bytes, { gateway, otherClusters }) => {
    const { after = '', releasedWithinMs = 0 } = readBody(body, bytes);
    if (releasedWithinMs < 0) throw invalidRequest("'releasedWithinMs' must not be negative");
    if (!/^([0-9a-f]{12}|[0-9a-f]{32})?$/.test(after)) throw invalidRequest("'after' must be the last id of the previous answer");
    if (((await otherClusters?.())?.size ?? 0) > 0)
      throw refusedRequest(refuse(status.FAILED_PRECONDITION, 'other clusters of the fleet may need objects, too: send this to a proxy'));
    const requester = requesterOf(request);
    const search = { after, releasedWithinMs: BigInt(releasedWithinMs) };
    const page = accepted(partialViewDenial(requester) ?? (await gateway.repairs.referencedObjects(search, requester)));
    return { body: writeJson({ ...page, recordedMs: Number(page.recordedMs) }) };
  },
};
