/** Tells `millrace sweep` which objects of the codec running work needs. */
import { status } from '../../../../core/protocol/status.ts';
import { partialViewDenial } from '../../../gateway/service/referenced-objects.ts';
import { refuse } from '../../../gateway/service/refusal.ts';
import { OBJECT_IDS_MAX } from '../../../partition/replica/state/referenced-objects.ts';
import { accepted, invalidRequest, refusedRequest } from '../../http/problem-document.ts';
import { type Operation, readBody, requesterOf, writeJson } from '../operation.ts';
import { flag, list, object, optional, text } from '../shape.ts';

const body = object({ after: optional(text) });

export const listReferencedObjects: Operation = {
  id: 'listReferencedObjects',
  method: 'POST',
  path: '/referenced-objects',
  summary: "Lists the ids of the codec's objects that running work needs. With hasMore, repeat it with the last id as after.",
  body: body.schema,
  answer: object({ ids: list(text), hasMore: flag }).schema,
  run: async (request, bytes, { gateway, otherClusters }) => {
    const { after = '' } = readBody(body, bytes);
    if (!/^([0-9a-f]{32})?$/.test(after)) throw invalidRequest("'after' must be the last id of the previous answer");
    if (((await otherClusters?.())?.size ?? 0) > 0)
      throw refusedRequest(refuse(status.FAILED_PRECONDITION, 'other clusters of the fleet may need objects, too: send this to a proxy'));
    const requester = requesterOf(request);
    const ids = accepted(partialViewDenial(requester) ?? (await gateway.repairs.referencedObjects(after, requester)));
    return { body: writeJson({ ids, hasMore: ids.length === OBJECT_IDS_MAX }) };
  },
};
