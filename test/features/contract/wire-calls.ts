/** Calls a broker as a program without an SDK does. */
import { Client, credentials, Metadata, type MethodDefinition } from '@grpc/grpc-js';
import type { DeepPartial } from '@millrace/proto/v1/searches';

export type Call = <Request, Response>(
  method: MethodDefinition<Request, Response>,
  request: NoInfer<DeepPartial<Request>>,
) => Promise<Response>;

/** Each call has a connection of its own, so it relies on nothing that an earlier one has left. */
export function grpcCalls(address: string, headers: Readonly<Record<string, string>> = {}): Call {
  return ({ path, requestSerialize, responseDeserialize }, request) =>
    new Promise((resolve, reject) => {
      const client = new Client(address, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 });
      client.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request as never,
        Metadata.fromHttp2Headers(headers),
        (error, response) => {
          client.close();
          if (response === undefined) reject(error ?? new Error('no response'));
          else resolve(response);
        },
      );
    });
}
