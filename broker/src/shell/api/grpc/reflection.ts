/**
 * Server reflection, v1 and v1alpha. The .proto files are loaded with the first request, because
 * most brokers never get one.
 */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { MethodDefinition, ServiceDefinition, UntypedHandleCall, UntypedServiceImplementation } from '@grpc/grpc-js';
import type { PackageDefinition } from '@grpc/proto-loader';
import { status } from '../../../core/protocol/status.ts';
import type { DuplexCall, ServiceHost } from '../wire/calls.ts';

const VERSIONS = ['v1', 'v1alpha'] as const;

type RawStream = DuplexCall<Buffer, Buffer>;
const asIs = (bytes: Buffer): Buffer => bytes;

/** Adds both versions to a server that has not been started. `services`: the full names of those that it describes. */
export function addReflection(server: ServiceHost, services: readonly string[]): void {
  let loading: Promise<ReadonlyMap<string, LoadedMethod>> | undefined;
  for (const version of VERSIONS) {
    const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
    const serverReflectionInfo = (call: RawStream): void => {
      // Requests wait in the stream until a listener for them is added.
      loading ??= loadMethods(services.map(fileOf));
      loading.then(
        (methods) => serve(call, methods.get(path)),
        (error: unknown) =>
          call.emit('error', { code: status.UNIMPLEMENTED, details: `the .proto files cannot be read: ${String(error)}` }),
      );
    };
    server.addService(
      {
        serverReflectionInfo: {
          path,
          requestStream: true,
          responseStream: true,
          requestSerialize: asIs,
          requestDeserialize: asIs,
          responseSerialize: asIs,
          responseDeserialize: asIs,
        },
      },
      { serverReflectionInfo },
    );
  }
}

/** One method of the reflection package. */
interface LoadedMethod {
  readonly definition: MethodDefinition<unknown, unknown>;
  readonly handle: (call: unknown) => void;
}

/** The service millrace.v1.JobStream is in millrace/v1/job_stream.proto. */
function fileOf(service: string): string {
  if (service === 'gateway_protocol.Gateway') return 'gateway/gateway.proto';
  if (service === 'millrace.v1.FanOuts') return 'millrace/v1/journal.proto';
  return `${service
    .replace(/(?<=[a-z])[A-Z]/g, '_$&')
    .replaceAll('.', '/')
    .toLowerCase()}.proto`;
}

async function loadMethods(files: string[]): Promise<ReadonlyMap<string, LoadedMethod>> {
  const [{ ReflectionService }, { loadSync }] = await Promise.all([import('@grpc/reflection'), import('@grpc/proto-loader')]);
  const root = join(dirname(createRequire(import.meta.url).resolve('@millrace/proto/gateway.proto')), '..');
  const service = new ReflectionService(await withoutOptions(loadSync(files, { includeDirs: [root] })));
  const methods = new Map<string, LoadedMethod>();
  // @grpc/reflection can only register itself with a server, so this stand-in for a server captures its handlers.
  const catcher = {
    addService(definition: ServiceDefinition, implementation: UntypedServiceImplementation) {
      for (const [name, method] of Object.entries(definition)) {
        const handle = implementation[name] as UntypedHandleCall as (call: unknown) => void;
        methods.set(method.path, { definition: method, handle });
      }
    },
  };
  service.addToServer(catcher);
  return methods;
}

/** The reflection package does not list descriptor.proto as an import, so clients could not resolve the extensions of options.proto. */
async function withoutOptions(loaded: PackageDefinition): Promise<PackageDefinition> {
  const [{ fromBinary, toBinary }, { FileDescriptorProtoSchema: schema }] = await Promise.all([
    import('@bufbuild/protobuf'),
    import('@bufbuild/protobuf/wkt'),
  ]);
  // All types share one list of files.
  for (const files of new Set(Object.values(loaded).map((type) => type.fileDescriptorProtos))) {
    if (!Array.isArray(files)) continue;
    for (const [index, bytes] of files.entries())
      files[index] = Buffer.from(toBinary(schema, { ...fromBinary(schema, bytes), extension: [] }));
  }
  return loaded;
}

/** Runs a handler that expects decoded messages on a stream of bytes. */
function serve(call: RawStream, method: LoadedMethod | undefined): void {
  if (method === undefined) {
    call.emit('error', { code: status.UNIMPLEMENTED, details: 'unknown version of server reflection: use v1 or v1alpha' });
    return;
  }
  const { definition, handle } = method;
  handle({
    on(event: string, listener: (message?: unknown) => void) {
      call.on(event, event === 'data' ? (bytes: Buffer) => listener(definition.requestDeserialize(bytes)) : listener);
    },
    write: (message: unknown) => call.write(definition.responseSerialize(message)),
    end: () => call.end(),
  });
}
