/**
 * An object store in Amazon S3 or a compatible service. It holds the large values that the payload codec keeps out of the broker, and needs
 * the package `@aws-sdk/client-s3`. Each cluster that uses it leaves a "mark", an empty object, so that the garbage collection of one
 * cluster does not delete the objects of another.
 *
 * @packageDocumentation
 */
import {
  type _Object,
  DeleteObjectCommand,
  GetObjectCommand,
  PutObjectCommand,
  paginateListObjectsV2,
  S3Client,
  type S3ClientConfig,
} from '@aws-sdk/client-s3';
import { checkNames } from '@millrace/client/internal';
import { checkedObjectId, OBJECT_ID } from './envelope.ts';
import { checksumOf } from './s3-checksum.ts';
import { checkedIdentity } from './store-marks.ts';
import type { SweepableStore } from './stores.ts';
import { warnOnce } from './warning.ts';

/** Limits of the wait for a connection, for the next bytes, and for a whole call with its retries. In milliseconds. */
const CONNECT_MS_MAX = 5_000;
const SILENCE_MS_MAX = 20_000;
const CALL_MS_MAX = 600_000;

/** Options of `s3Store`. */
export interface S3StoreOptions {
  readonly bucket: string;
  /** Begins the key of each object, such as `claims/`. Default: none. */
  readonly prefix?: string | undefined;
  /** Settings of the AWS SDK, such as `region`, `endpoint` and `credentials`. Default: what the SDK finds in its usual places. */
  readonly config?: S3ClientConfig | undefined;
}

/** Keeps objects in a bucket. Without the permission `s3:ListBucket`, S3 reports a missing object as a denied access. */
export function s3Store(options: S3StoreOptions): SweepableStore {
  checkNames('options of s3Store', options, { bucket: true, prefix: true, config: true });
  const { bucket, prefix = '', config = {} } = options;
  if (!bucket) throw new TypeError('Expected the name of a bucket, but got none');
  if (/\/\/|(^|\/)\.\.?\//.test(prefix))
    warnOnce(
      'MILLRACE_CODEC_S3_PREFIX',
      `Some services rewrite the prefix '${prefix}', and sweep then finds no object. Give a new store a prefix without //, ./ and ../`,
    );
  const client = new S3Client({
    forcePathStyle: config.endpoint !== undefined,
    // The codec checks its own SHA-256 digest of each object, and many compatible services refuse the SDK's default checksums.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: { connectionTimeout: CONNECT_MS_MAX, socketTimeout: SILENCE_MS_MAX },
    ...config,
  });
  const objectOf = (id: string) => ({ Bucket: bucket, Key: prefix + checkedObjectId(id) });
  const marks = `${prefix}.cluster-`;
  const markOf = (identity: string) => ({ Bucket: bucket, Key: marks + checkedIdentity(identity) });
  const limit = () => ({ abortSignal: AbortSignal.timeout(CALL_MS_MAX) });
  /** `name` is the rest of the key. */
  async function* listFrom(start: string): AsyncGenerator<_Object & { readonly name: string }> {
    // Some services drop a leading slash from their keys.
    const spellings = [start, start.replace(/^\//, '')];
    for await (const { Contents = [] } of paginateListObjectsV2({ client }, { Bucket: bucket, Prefix: start }))
      for (const { Key = '', ...listed } of Contents) {
        const spelling = spellings.find((one) => Key.startsWith(one));
        if (spelling !== undefined) yield { ...listed, name: Key.slice(spelling.length) };
      }
  }
  return {
    put: async (id, content) =>
      void (await client.send(new PutObjectCommand({ ...objectOf(id), Body: content, ...checksumOf(content) }), limit())),
    async get(id) {
      try {
        return await (await client.send(new GetObjectCommand(objectOf(id)), limit())).Body?.transformToByteArray();
      } catch (error) {
        if ((error as Error).name === 'NoSuchKey') return undefined;
        throw error;
      }
    },
    async *list() {
      for await (const { name: id, Size = 0, LastModified } of listFrom(prefix))
        if (OBJECT_ID.test(id) && LastModified !== undefined) yield { id, bytes: Size, writtenAtMs: LastModified.getTime() };
    },
    async delete(id) {
      const { DeleteMarker } = await client.send(new DeleteObjectCommand(objectOf(id)), limit());
      if (DeleteMarker === true)
        warnOnce(
          'MILLRACE_CODEC_S3_VERSIONS',
          `The bucket '${bucket}' has versioning, so deleted bytes can remain until a lifecycle rule expires noncurrent versions`,
        );
    },
    clusterMarks: {
      async list() {
        const identities = new Set<string>();
        // `folderStore` writes marks as folders, so they end in a slash if the bucket is mounted as such a store, or is a copy of one.
        for await (const { name } of listFrom(marks)) identities.add(name.replace(/\/$/, ''));
        return [...identities];
      },
      add: async (identity) =>
        void (await client.send(
          new PutObjectCommand({ ...markOf(identity), Body: new Uint8Array(), ...checksumOf(new Uint8Array()) }),
          limit(),
        )),
      async remove(identity) {
        const { Key } = markOf(identity);
        for await (const { name } of listFrom(Key))
          if (name === '' || name === '/') await client.send(new DeleteObjectCommand({ Bucket: bucket, Key: Key + name }), limit());
      },
    },
  };
}
