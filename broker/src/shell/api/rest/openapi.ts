/** Describes the REST API as an OpenAPI 3.1 document, from the operations themselves. */
import { brokerVersion } from '../../platform/version.ts';
import type { Operation } from './operation.ts';
import type { Schema } from './shape.ts';

const comparison = (names: readonly string[]): Schema => Object.fromEntries(names.map((name) => [name, {}]));

/** Schemas that many operations use. */
const SCHEMAS: Readonly<Record<string, Schema>> = {
  Problem: {
    type: 'object',
    description: 'A problem document of RFC 9457.',
    properties: {
      type: { type: 'string' },
      title: { type: 'string', description: 'The kind of problem, such as NOT_FOUND.' },
      status: { type: 'integer' },
      detail: { type: 'string', description: 'The cause, and the remedy where there is one.' },
      instance: { type: 'string', description: 'The path of the request.' },
      reason: { type: 'string', description: 'The typed reason, such as RATE_LIMITED. Absent if the title says all.' },
      metadata: { type: 'object', additionalProperties: { type: 'string' }, description: 'The data of the reason.' },
    },
    required: ['type', 'title', 'status', 'detail', 'instance'],
  },
  PageRequest: {
    type: 'object',
    description: 'Selects a page: by offset (from), or by the cursor of an earlier page (after, before).',
    properties: {
      limit: { type: 'integer', minimum: 0, maximum: 10_000, default: 100 },
      from: { type: 'integer', minimum: 0, maximum: 10_000 },
      after: { type: 'string' },
      before: { type: 'string' },
    },
  },
  Page: {
    type: 'object',
    properties: {
      totalItems: { type: 'integer', description: 'Number of all matches. It stops at 10,000.' },
      hasMoreTotalItems: { type: 'boolean', description: 'Whether there are more than totalItems.' },
      startCursor: { type: ['string', 'null'] },
      endCursor: { type: ['string', 'null'] },
    },
    required: ['totalItems', 'hasMoreTotalItems', 'startCursor', 'endCursor'],
  },
  Sort: {
    type: 'array',
    items: {
      type: 'object',
      properties: { field: { type: 'string' }, order: { type: 'string', enum: ['ASC', 'DESC'] } },
      required: ['field'],
    },
  },
  Condition: {
    type: 'object',
    description: 'All members must be true. $like knows * for any characters and ? for one.',
    properties: comparison(['$eq', '$neq', '$exists', '$gt', '$gte', '$lt', '$lte', '$in', '$notIn', '$like']),
  },
};

/** Where some operations are, and what they have in common. */
interface Api {
  readonly url: string;
  readonly description: string;
}

const COMPATIBLE_API: Api = {
  url: '/v2',
  description: "The operations of Camunda 8's REST API that Millrace has. Names and paths are the same, so its clients work unchanged.",
};
export const OWN_API: Api = { url: '/millrace/v1', description: 'The operations that only Millrace has.' };

/** The operation that answers with the document itself. */
export function openApiOperation(operations: () => readonly Operation[], api = COMPATIBLE_API): Operation {
  let text: string | undefined;
  return {
    id: 'getOpenApi',
    method: 'GET',
    path: '/openapi.json',
    summary: 'Returns this document.',
    answer: { type: 'object' },
    run: () => ({ body: (text ??= JSON.stringify(openApiDocument(operations(), api))) }),
  };
}

/** Returns the document for these operations. */
export function openApiDocument(operations: readonly Operation[], { url, description } = COMPATIBLE_API): object {
  const paths: Record<string, Record<string, unknown>> = {};
  for (const operation of operations) {
    const methods = (paths[operation.path] ??= {});
    methods[operation.method.toLowerCase()] = describe(operation);
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'Millrace REST API',
      version: brokerVersion,
      description,
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url }],
    paths,
    components: { schemas: SCHEMAS },
  };
}

function describe({ id, path, summary, query = {}, body, bodyType = 'application/json', answer, answerTypes }: Operation): object {
  const parameters = [
    ...[...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => ({ name, in: 'path', required: true, schema: { type: 'string' } })),
    ...Object.entries(query).map(([name, schema]) => ({ name, in: 'query', required: false, schema })),
  ];
  const content = Object.fromEntries(
    (answerTypes ?? ['application/json']).map((type) => [type, { schema: type.endsWith('json') ? answer : { type: 'string' } }]),
  );
  return {
    operationId: id,
    summary,
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(body === undefined ? {} : { requestBody: { content: { [bodyType]: { schema: body } } } }),
    responses: {
      ...(answer === undefined ? { 204: { description: 'Done.' } } : { 200: { description: 'The answer.', content } }),
      default: {
        description: 'The request failed.',
        content: { 'application/problem+json': { schema: { $ref: '#/components/schemas/Problem' } } },
      },
    },
  };
}
