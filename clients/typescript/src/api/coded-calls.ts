/**
 * Applies the payload codec, which encrypts and offloads values, to the generated calls of `client.api`. It encodes every variables field
 * of a request and decodes those of the response, finding them by the generated message tables.
 */
import { mapField } from './messages.ts';
import type { Members, MessageShape, Open, Send } from './shapes.ts';
import { VALUES } from './values.ts';

/** What `@millrace/codec` gives to `client.api`. */
export interface ApiCodec {
  /**
   * Copies the variables at once, and returns a function that encodes the copy. `around` holds nearby request fields, such as the tenant.
   */
  prepare(variables: object, around: Readonly<Record<string, unknown>>): () => Promise<object>;
  open(variables: object): Promise<object>;
}

type Write = () => Promise<void>;

export function coded(send: Send, codec: ApiCodec): Send {
  return async (call, request, given) => {
    // Copy everything before the first await, because the caller may change its objects as soon as it has the promise.
    const writes: Write[] = [];
    const [copy, options] = [prepare(call.request, request as Members, {}, codec, writes), { ...given }];
    for (const write of writes) await write();
    const response: Members = await send(call, copy, options);
    await open(call.response, response, codec);
    return response as never;
  };
}

/** Decodes the responses of a stream. Stream requests have no variables to encode. */
export function codedStream(plain: Open, codec: ApiCodec): Open {
  return async function* (call, request, options) {
    for await (const response of plain(call, request, options)) {
      await open(call.response, response, codec);
      yield response;
    }
  };
}

function prepare(shape: MessageShape, message: Members, outer: Members, codec: ApiCodec, writes: Write[]): Members {
  const fields = Object.entries(shape).filter(([name]) => message[name] !== undefined);
  const copy: Members = Object.fromEntries(fields.map(([name]) => [name, message[name]]));
  // Include the fields of sibling messages, because requests about a run keep its tenant and id in one.
  const parts = fields.filter(([, field]) => field.message && !field.isList).map(([name]) => message[name]);
  const around = Object.assign({}, outer, ...parts, copy) as Members;
  for (const [name, field] of fields) {
    copy[name] = mapField(field, message[name], (one) =>
      field.message ? prepare(field.message, one as Members, around, codec, writes) : one,
    );
    if (field.value !== VALUES.variables) continue;
    const encode = codec.prepare(message[name] as object, around);
    writes.push(async () => {
      copy[name] = await encode();
    });
  }
  return copy;
}

/**
 * Decodes a response in place. A field that cannot be decoded, as when its encryption key was deleted, becomes a getter that throws. The
 * call itself must not fail, because the command has succeeded.
 */
async function open(shape: MessageShape, message: Members, codec: ApiCodec): Promise<void> {
  for (const [name, field] of Object.entries(shape)) {
    const value = message[name];
    if (value === undefined) continue;
    if (field.message) for (const part of [value].flat()) await open(field.message, part as Members, codec);
    if (field.value !== VALUES.variables) continue;
    try {
      message[name] = await codec.open(value as object);
    } catch (error) {
      Object.defineProperty(message, name, {
        get(): never {
          throw error;
        },
      });
    }
  }
}
