/** Reads the options of options.proto: from the contract, and for gateway.proto from the file beside it. */
import {
  type DescExtension,
  type DescField,
  type DescMethod,
  type DescService,
  fromJson,
  getOption,
  type JsonValue,
  type Registry,
} from '@bufbuild/protobuf';
import { parse } from 'yaml';

export interface FieldOptions {
  readonly meaning: { readonly case?: 'json' | 'variables' | 'duration' | 'time' | 'key'; readonly value?: boolean | string };
  readonly required: boolean;
  readonly zeroIsAbsent: boolean;
  readonly defaultNumber: number;
  readonly defaultTrue: boolean;
  readonly sentEmpty: boolean;
  readonly sentEmptyWith: string;
}

export interface CallOptions {
  readonly idempotent: boolean;
  readonly pages: string;
  readonly wait: string;
  readonly name: string;
  readonly skip: boolean;
  readonly resumes: string;
}

export class Options {
  readonly #registry: Registry;
  readonly #ofGateway: ReadonlyMap<string, JsonValue>;
  readonly #unused: Set<string>;

  constructor(registry: Registry, gatewayYaml: string) {
    const { calls, fields } = parse(gatewayYaml) as Record<string, Record<string, JsonValue>>;
    this.#registry = registry;
    this.#ofGateway = new Map(Object.entries({ ...calls, ...fields }).map(([name, value]) => [`gateway_protocol.${name}`, value]));
    this.#unused = new Set(this.#ofGateway.keys());
  }

  ofField(field: DescField): FieldOptions {
    return this.#read(field, 'sdk') as FieldOptions;
  }

  ofCall(method: DescMethod): CallOptions {
    return this.#read(method, 'sdk_call') as CallOptions;
  }

  skips(service: DescService): boolean {
    return getOption(service, this.#extension('sdk_skip')) === true;
  }

  /** Throws for a misspelled name, whose options would be lost. */
  checkAllUsed(): void {
    if (this.#unused.size > 0) throw new Error(`gateway/options.yaml names what no call uses: ${[...this.#unused].join(', ')}`);
  }

  #read(member: DescField | DescMethod, option: string): unknown {
    const extension = this.#extension(option);
    const name = `${member.parent.typeName}.${member.name}`;
    const given = this.#ofGateway.get(name);
    this.#unused.delete(name);
    return given === undefined || extension.message === undefined ? getOption(member, extension) : fromJson(extension.message, given);
  }

  #extension(name: string): DescExtension {
    const extension = this.#registry.getExtension(`millrace.v1.${name}`);
    if (extension === undefined) throw new Error(`Expected the option ${name}: add millrace/v1/options.proto to the input`);
    return extension;
  }
}
