/** protoc-gen-millrace: the buf plugin that writes the typed calls of all clients. Its parameter is the path of gateway/options.yaml. */
import { readdirSync, readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { create, createFileRegistry, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  type CodeGeneratorRequest,
  CodeGeneratorRequestSchema,
  CodeGeneratorResponse_Feature,
  CodeGeneratorResponseSchema,
  FileDescriptorSetSchema,
} from '@bufbuild/protobuf/wkt';
import type { Emitter, Model } from './model.ts';
import { Options } from './options.ts';
import { readContract } from './read-contract.ts';
import { GENERATED } from './text.ts';

const EMITTERS = new URL('emitters/', import.meta.url);

async function generate({ protoFile, fileToGenerate, parameter }: CodeGeneratorRequest) {
  const registry = createFileRegistry(create(FileDescriptorSetSchema, { file: protoFile }));
  const files = fileToGenerate.toSorted().flatMap((name) => registry.getFile(name) ?? []);
  const model = readContract(files, new Options(registry, readFileSync(parameter, 'utf8')));
  const languages = readdirSync(EMITTERS).flatMap((name) => /^([a-z]+)\.ts$/.exec(name)?.[1] ?? []);
  return (await Promise.all(languages.map((language) => filesOf(language, model)))).flat();
}

async function filesOf(language: string, model: Model) {
  const { emitter } = (await import(new URL(`${language}.ts`, EMITTERS).href)) as { readonly emitter: Emitter };
  const files = emitter.emit(model);
  const unmarked = files.find(({ content }) => !content.split('\n', 1)[0]?.includes(GENERATED));
  if (unmarked !== undefined) throw new Error(`Expected the comment "${GENERATED}" in the first line of ${language}/${unmarked.path}`);
  const methods = new Set(files.flatMap(({ content }) => content.match(/\w+(?=[(<]|: \()/g) ?? []));
  const missing = [...model.calls, ...model.streams].map((call) => emitter.methodName(call)).filter((name) => !methods.has(name));
  if (missing.length > 0) throw new Error(`The emitter for ${language} has left out ${missing.join(', ')}`);
  return files.map(({ path, content }) => ({ name: `${language}/${path}`, content }));
}

const outcome = await generate(fromBinary(CodeGeneratorRequestSchema, await buffer(process.stdin))).then(
  (file) => ({ file }),
  (error: unknown) => ({ error: error instanceof TypeError ? String(error.stack) : String(error) }),
);
const supportedFeatures = BigInt(CodeGeneratorResponse_Feature.PROTO3_OPTIONAL);
process.stdout.write(toBinary(CodeGeneratorResponseSchema, create(CodeGeneratorResponseSchema, { ...outcome, supportedFeatures })));
