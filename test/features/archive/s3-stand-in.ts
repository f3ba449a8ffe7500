/** A small S3 server in memory, on loopback. Each rule makes it refuse what a real service refuses, and names the page that says so. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

export interface S3Request {
  readonly method: string;
  /** Empty for a listing. */
  readonly key: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** With `missingBytes`, the connection ends so long before the announced end of the body. */
export type Answer = readonly [status: number, body: string | Buffer, missingBytes?: number | undefined, headers?: OutgoingHttpHeaders];
type Objects = Map<string, Buffer>;
/** It sees each request first. Undefined lets it pass. */
export type Rule = (request: S3Request, objects: Objects) => Answer | undefined;

export const refusal = (status: number, code: string, message = code): Answer => [
  status,
  `<?xml version="1.0"?><Error><Code>${code}</Code><Message>${message}</Message></Error>`,
];

/** https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html: `ExpiredToken` and `InvalidAccessKeyId`. */
export const onlyKey =
  (validId: () => string, answer: Answer): Rule =>
  ({ headers }) =>
    headers.authorization?.includes(`Credential=${validId()}/`) === true ? undefined : answer;

/** https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html: with a retention period, an upload needs a checksum. */
export const objectLock: Rule = ({ method, headers, body }) => {
  if (method !== 'PUT' || headers['x-amz-sdk-checksum-algorithm'] !== undefined) return undefined;
  if (headers['content-md5'] === undefined) return refusal(400, 'InvalidRequest', 'Object Lock needs Content-MD5 or a checksum header');
  return headers['content-md5'] === createHash('md5').update(body).digest('base64') ? undefined : refusal(400, 'BadDigest');
};

/** https://cloud.google.com/storage/docs/xml-api/delete-object: a missing object is answered with 404. */
export const googleDeletes: Rule = ({ method, key }, objects) =>
  method === 'DELETE' && !objects.has(key) ? refusal(404, 'NoSuchKey') : undefined;

/** https://developers.cloudflare.com/r2/platform/limits and https://cloud.google.com/storage/quotas: one write a second to a key. */
export function oneWriteASecond(): Rule {
  const writtenAtMs = new Map<string, number>();
  return ({ method, key }) => {
    if (method !== 'PUT') return undefined;
    if (performance.now() - (writtenAtMs.get(key) ?? Number.NEGATIVE_INFINITY) < 1_000) return refusal(429, 'TooManyRequests');
    writtenAtMs.set(key, performance.now());
    return undefined;
  };
}

/** https://min.io/docs/minio/linux/operations/concepts/thresholds.html: an object has a limit of versions. */
export function versionsMax(max: number): Rule {
  const versions = new Map<string, number>();
  return ({ method, key }) => {
    if (method !== 'PUT') return undefined;
    versions.set(key, (versions.get(key) ?? 0) + 1);
    return (versions.get(key) ?? 0) > max ? refusal(400, 'MaxVersionsExceeded') : undefined;
  };
}

/**
 * https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html: the headers of its answer tell of encryption, versions and expiry.
 * `lifecycle` answers GetBucketLifecycleConfiguration. Uploads are not kept.
 */
export const bucketSettings =
  (headers: OutgoingHttpHeaders, lifecycle: Answer): Rule =>
  ({ method, query }) => {
    if (query.has('lifecycle')) return lifecycle;
    return method === 'PUT' ? [200, '', undefined, headers] : undefined;
  };

export interface S3StandIn {
  /** The value of `--archive`. */
  readonly url: string;
  readonly objects: Objects;
  close(): void;
}

export async function startS3StandIn(...rules: readonly Rule[]): Promise<S3StandIn> {
  const objects: Objects = new Map();
  const server = createServer((incoming, response) => {
    const { pathname, searchParams: query } = new URL(incoming.url ?? '', 'http://127.0.0.1');
    const key = decodeURIComponent(pathname.replace(/^\/bucket\/?/, ''));
    const respond = (body: Buffer): void => {
      const request = { method: incoming.method ?? '', key, query, headers: incoming.headers, body };
      const refused = rules.reduce<Answer | undefined>((found, rule) => found ?? rule(request, objects), undefined);
      const [status, content, missingBytes, headers] = refused ?? serve(request, objects);
      if (missingBytes === undefined) return void response.writeHead(status, headers).end(content);
      response.writeHead(status, { 'content-length': Buffer.byteLength(content) + missingBytes, connection: 'close' }).end(content);
    };
    buffer(incoming).then(respond, () => response.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `s3://bucket?endpoint=http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, objects, close: () => server.close().closeAllConnections() };
}

function serve({ method, key, query, headers, body }: S3Request, objects: Objects): Answer {
  if (key === '') return list(query, objects);
  if (method === 'GET') return objects.has(key) ? [200, objects.get(key) ?? ''] : refusal(404, 'NoSuchKey');
  // https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes.html
  if (headers['if-none-match'] === '*' && objects.has(key)) return refusal(412, 'PreconditionFailed');
  if (method === 'PUT') objects.set(key, body);
  else objects.delete(key);
  return [method === 'PUT' ? 200 : 204, ''];
}

function list(query: URLSearchParams, objects: Objects): Answer {
  const [prefix, after] = [query.get('prefix') ?? '', query.get('start-after') ?? ''];
  const keys = [...objects.keys()].filter((key) => key.startsWith(prefix) && key > after).sort();
  const entries = keys.map((key) => {
    const end = query.has('delimiter') ? key.indexOf('/', prefix.length) + 1 : 0;
    return end > 0
      ? `<CommonPrefixes><Prefix>${key.slice(0, end)}</Prefix></CommonPrefixes>`
      : `<Contents><Key>${key}</Key><Size>${objects.get(key)?.length}</Size></Contents>`;
  });
  return [200, `<ListBucketResult><IsTruncated>false</IsTruncated>${[...new Set(entries)].join('')}</ListBucketResult>`];
}
