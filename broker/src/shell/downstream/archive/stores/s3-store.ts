/** An archive in Amazon S3 or a compatible store. The AWS SDK finds the credentials in its usual places. */
import { createHash, getFips } from 'node:crypto';
import type { ListObjectsV2CommandInput, ListObjectsV2CommandOutput, PutObjectOutput, S3ClientConfig } from '@aws-sdk/client-s3';
import pRetry from 'p-retry';
import { ArchiveError, type ArchiveStore, type StoredObject } from './archive-store.ts';
import type { S3Address } from './s3-address.ts';
import {
  explained,
  isContended,
  isDeletedAlready,
  isMissing,
  isTaken,
  isThrottled,
  mayBeCredentials,
  mayBeUnsupported,
} from './s3-errors.ts';
import {
  DeleteObjectCommand,
  GetBucketLifecycleConfigurationCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from './s3-package.ts';
import { bucketWarnings } from './s3-settings.ts';

/** Limits of the wait for a connection, for the next bytes, and for a whole call with its retries. In milliseconds. */
const CONNECT_MS_MAX = 5_000;
const SILENCE_MS_MAX = 20_000;
const CALL_MS_MAX = 180_000;
/** Objects are deleted one by one, so many at a time: compatible stores disagree on the call for several. */
const DELETES_MAX = 8;

/** Google and Cloudflare take one write a second to a key, and the SDK repeats sooner. Tries, and the pause in milliseconds. */
const THROTTLED_TRIES_MAX = 4;
const THROTTLED_PAUSE_MS = 1_100;
/** The SDK repeats a request, but not a download that breaks off after its headers. */
const DOWNLOAD_TRIES_MAX = 4;
/** Refused credentials are looked up again at most this often, because that may be a call to a token service. In milliseconds. */
const RENEWAL_MS_MIN = 5_000;

type Call<T> = (client: S3Client, options: { readonly abortSignal: AbortSignal }) => Promise<T>;

export class S3Store implements ArchiveStore {
  readonly location: string;
  readonly isMetered = true;
  readonly #config: S3ClientConfig & { readonly ignoreCache: boolean };
  readonly #sendsMd5: boolean;
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #calls = new Set<AbortController>();
  #client: S3Client;
  #renewedAtMs = Number.NEGATIVE_INFINITY;
  /** Undefined once the settings of the bucket are checked. */
  #warn: ((warning: string) => void) | undefined;
  #isClosed = false;

  constructor({ bucket, prefix, endpoint, region, isPathStyle }: S3Address, warn?: (warning: string) => void) {
    this.#warn = warn;
    const { AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, AWS_REGION, AWS_DEFAULT_REGION, AWS_PROFILE, AWS_REQUEST_CHECKSUM_CALCULATION } =
      process.env;
    // The version of the SDK is pinned, so its warning that later ones need a newer Node is none for operators.
    process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';
    const isCompatible = Boolean(endpoint || AWS_ENDPOINT_URL_S3 || AWS_ENDPOINT_URL);
    // A profile names its region. Amazon redirects from a wrong one, and most other stores ignore it.
    const named = region || AWS_REGION || AWS_DEFAULT_REGION || (AWS_PROFILE ? undefined : 'us-east-1');
    this.location = `s3://${bucket}/${prefix}`.slice(0, -1);
    this.#bucket = bucket;
    this.#prefix = prefix;
    // Many compatible stores refuse the newer checksums. Object Lock demands one, so they get Content-MD5.
    this.#sendsMd5 = (AWS_REQUEST_CHECKSUM_CALCULATION?.toUpperCase() || (isCompatible ? 'WHEN_REQUIRED' : '')) === 'WHEN_REQUIRED';
    this.#config = {
      ...(endpoint === undefined ? {} : { endpoint }),
      ...(named === undefined ? {} : { region: named }),
      forcePathStyle: isPathStyle ?? isCompatible,
      followRegionRedirects: !isCompatible,
      requestChecksumCalculation: this.#sendsMd5 ? 'WHEN_REQUIRED' : 'WHEN_SUPPORTED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      // Otherwise the SDK reads a credentials file once in the life of the process.
      ignoreCache: true,
    };
    this.#client = new S3Client({ ...this.#config, requestHandler: { connectionTimeout: CONNECT_MS_MAX, socketTimeout: SILENCE_MS_MAX } });
  }

  put(key: string, content: Uint8Array): Promise<void> {
    return this.#call(`write ${key}`, this.#upload(key, content));
  }

  /** https://docs.aws.amazon.com/AmazonS3/latest/userguide/conditional-writes.html */
  async create(key: string, content: Uint8Array): Promise<void> {
    // For stores that ignore or refuse the condition.
    if ((await this.get(key)) !== undefined) return;
    const conditional = this.#upload(key, content, { IfNoneMatch: '*' });
    await this.#call(`write ${key}`, (client, options) =>
      conditional(client, options).catch(async (error: unknown) => {
        if (mayBeUnsupported(error)) await this.#upload(key, content)(client, options);
        else if (!isTaken(error)) throw error;
      }),
    );
  }

  #upload(key: string, content: Uint8Array, condition?: { readonly IfNoneMatch: '*' }): Call<void> {
    return async (client, options) => {
      // Node has no MD5 in FIPS mode.
      const sum = this.#sendsMd5 && !getFips() ? { ContentMD5: createHash('md5').update(content).digest('base64') } : {};
      const upload = async (attempt: number): Promise<void> => {
        // Before a retry, see whether the object is there by now: all leaders write the same `archive.json` into a new archive.
        const found = attempt === 1 ? undefined : await this.get(key).catch(() => undefined);
        if (found !== undefined && (condition !== undefined || Buffer.compare(found, content) === 0)) return;
        const written = await client.send(new PutObjectCommand({ ...this.#object(key), ...sum, ...condition, Body: content }), options);
        void this.#checkSettings(written);
      };
      await pRetry(upload, {
        retries: THROTTLED_TRIES_MAX - 1,
        minTimeout: THROTTLED_PAUSE_MS,
        factor: 1,
        signal: options.abortSignal,
        shouldRetry: ({ error }) => isThrottled(error) || isContended(error),
      });
    };
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return this.#call(`read ${key}`, async (client, options) => {
      for (let tries = 1; ; tries++) {
        const found = await client.send(new GetObjectCommand(this.#object(key)), options).catch((error: unknown) => {
          if (!isMissing(error)) throw error;
        });
        if (found === undefined) return undefined;
        try {
          return (await found.Body?.transformToByteArray()) ?? new Uint8Array(0);
        } catch (error) {
          if (options.abortSignal.aborted || tries === DOWNLOAD_TRIES_MAX) throw error;
        }
      }
    });
  }

  async *list(folder: string, after?: string): AsyncIterable<StoredObject> {
    for await (const { Contents = [] } of this.#pages(folder, after === undefined ? {} : { StartAfter: this.#prefix + after }))
      for (const { Key = '', Size = 0 } of Contents) {
        const key = Key.slice(this.#prefix.length);
        // A store that knows only the first version of the call ignores `StartAfter`.
        if (!Key.endsWith('/') && key > (after ?? '')) yield { key, bytes: Size };
      }
  }

  async folders(folder: string): Promise<readonly string[]> {
    const names: string[] = [];
    for await (const { CommonPrefixes = [] } of this.#pages(folder, { Delimiter: '/' }))
      for (const { Prefix = '' } of CommonPrefixes) names.push(Prefix.slice(this.#prefix.length + folder.length, -1));
    return names.sort();
  }

  async delete(keys: readonly string[]): Promise<void> {
    const remove = (key: string): Promise<unknown> =>
      this.#call(`delete ${key}`, (client, options) =>
        client.send(new DeleteObjectCommand(this.#object(key)), options).catch((error: unknown) => {
          if (!isDeletedAlready(error)) throw error;
        }),
      );
    for (let at = 0; at < keys.length; at += DELETES_MAX) await Promise.all(keys.slice(at, at + DELETES_MAX).map(remove));
  }

  close(): void {
    this.#isClosed = true;
    for (const call of this.#calls) call.abort();
    this.#client.destroy();
  }

  /** Warns once of harmful settings of the bucket. Errors are ignored: the archive works without the right to read the lifecycle. */
  async #checkSettings(written: PutObjectOutput): Promise<void> {
    const warn = this.#warn;
    if (warn === undefined) return;
    this.#warn = undefined;
    const rules = await this.#call('read the lifecycle', (client, options) =>
      client.send(new GetBucketLifecycleConfigurationCommand({ Bucket: this.#bucket }), options).then(
        ({ Rules = [] }) => Rules,
        ({ name }: Error) => (name === 'NoSuchLifecycleConfiguration' ? [] : undefined),
      ),
    ).catch(() => undefined);
    if (!this.#isClosed) for (const warning of bucketWarnings(written, rules, this.#prefix)) warn(warning);
  }

  #object(key: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + key };
  }

  async *#pages(folder: string, input: Partial<ListObjectsV2CommandInput>): AsyncIterable<ListObjectsV2CommandOutput> {
    let token: string | undefined;
    const used = new Set<string>();
    do {
      const command = new ListObjectsV2Command({ ...input, Bucket: this.#bucket, Prefix: this.#prefix + folder, ContinuationToken: token });
      const page = await this.#call(`list ${folder}`, (client, options) => client.send(command, options));
      const fault = faultOf(page, used);
      if (fault !== undefined)
        throw new ArchiveError(`cannot list ${folder} in the archive ${this.location} (${fault}): use a store that supports ListObjectsV2`);
      yield page;
      token = page.IsTruncated === false ? undefined : page.NextContinuationToken || undefined;
      if (token !== undefined) used.add(token);
    } while (token !== undefined);
  }

  async #call<T>(action: string, run: Call<T>): Promise<T> {
    if (this.#isClosed) throw new ArchiveError(`the archive ${this.location} is closed`);
    const call = new AbortController();
    const timer = setTimeout(() => call.abort(), CALL_MS_MAX).unref();
    this.#calls.add(call);
    try {
      const [client, options] = [this.#client, { abortSignal: call.signal }];
      return await run(client, options).catch((error: unknown) => {
        if (mayBeCredentials(error)) this.#renewCredentials();
        if (this.#client === client || !mayBeCredentials(error)) throw error;
        return run(this.#client, options);
      });
    } catch (error) {
      if (this.#isClosed) throw new ArchiveError(`the archive ${this.location} is closed`);
      const cause = call.signal.aborted ? { name: 'TimeoutError', message: 'no answer in time' } : error;
      throw explained(`cannot ${action} in the archive ${this.location}`, cause);
    } finally {
      clearTimeout(timer);
      this.#calls.delete(call);
    }
  }

  /** A client keeps credentials without an expiry for ever. The new one shares the connections, so open calls go on. */
  #renewCredentials(): void {
    if (this.#isClosed || performance.now() - this.#renewedAtMs < RENEWAL_MS_MIN) return;
    this.#renewedAtMs = performance.now();
    const { requestHandler, systemClockOffset } = this.#client.config;
    this.#client = new S3Client({ ...this.#config, requestHandler, systemClockOffset });
  }
}

/**
 * Says what is wrong with a page of a listing. A partial listing would look like lost objects, and a repeated token would loop for ever.
 */
function faultOf(page: ListObjectsV2CommandOutput, usedTokens: ReadonlySet<string>): string | undefined {
  const { IsTruncated, NextContinuationToken: next = '', Name, KeyCount, Contents, CommonPrefixes } = page;
  if ((IsTruncated ?? Name ?? KeyCount ?? Contents ?? CommonPrefixes) === undefined) return 'the answer is no listing';
  if (IsTruncated === true && next === '') return 'a page names no next one';
  return IsTruncated !== false && usedTokens.has(next) ? 'a page names an earlier one as the next' : undefined;
}
