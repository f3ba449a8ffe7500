/** What the errors of the AWS SDK mean, and what an operator can do about each. */
import { ArchiveError, StoreRefusal } from './archive-store.ts';

interface SdkError {
  /** For an answer of the store, its error code. */
  readonly name: string;
  readonly message: string;
  /** Node's error code, for a connection that has failed. */
  readonly code?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/** The first row that matches the code and the message counts. Stores differ in their codes, and some say the cause only in words. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/^NoSuchBucket/, 'create the bucket, or correct its name'],
  [
    /^(ExpiredToken|InvalidToken|TokenRefreshRequired)/,
    'renew the credentials. A credentials file is read again, but environment variables need a restart',
  ],
  [
    /^(InvalidAccessKeyId|SignatureDoesNotMatch|InvalidSecurity)/,
    'check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the credentials file',
  ],
  [/^CredentialsProviderError/, 'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the machine a role'],
  [/^(InvalidIdentityToken|IDPRejectedClaim)|AssumeRole/, 'check the role, its trust policy and the token that it is assumed with'],
  [/^RequestTimeTooSkewed/, 'correct the clock of this machine'],
  [
    /^(PermanentRedirect|AuthorizationHeaderMalformed|IllegalLocationConstraint|InvalidRegion)|Region is missing/,
    "name the bucket's region with ?region=",
  ],
  [/^MaxVersionsExceeded|number of versions/i, 'let a lifecycle rule expire noncurrent versions, or raise the limit of the store'],
  [/^(BadDigest|InvalidDigest|XAmzContentSHA256Mismatch)/, 'the content was changed on its way, so check the proxies before the store'],
  [
    /Content-MD5|checksum/i,
    'set AWS_REQUEST_CHECKSUM_CALCULATION to WHEN_REQUIRED for Content-MD5, or to WHEN_SUPPORTED for CRC32, whichever the store takes',
  ],
  [
    /^(RetentionPolicyNotMet|ObjectLocked|ObjectUnderActiveHold)|object lock|retention|\bWORM\b/i,
    'the bucket forbids replacing or deleting this object, so use one whose lock protects versions instead',
  ],
  [/\bKMS|CloudKms/i, "enable the bucket's encryption key, and allow kms:GenerateDataKey and kms:Decrypt with it"],
  [/^InvalidObjectState/, 'bring the object back from cold storage, and remove the lifecycle rule that moves it there'],
  [/Quota|StorageFull|InsufficientStorage|cap exceeded/i, 'free some space in the store, or raise its quota'],
  [/^(AccountProblem|AllAccessDisabled|UserProjectAccountProblem)/, 'check the account and its billing with the provider of the store'],
  [/^\w*(CERT|SELF_SIGNED|UNABLE_TO_VERIFY)/, "check the store's certificate. For a private authority, set NODE_EXTRA_CA_CERTS"],
  [/^(EPROTO|ERR_SSL)/, 'check whether the endpoint needs http:// or https://'],
  [/^(ENOTFOUND|EAI_AGAIN)/, 'check the host name of the endpoint, the region, and path-style'],
];

const NO_S3 = 'check that the endpoint is the S3 API of the store, and not its console or another service';

const statusOf = (error: unknown): number => (error as SdkError).$metadata?.httpStatusCode ?? 0;

export function isMissing(error: unknown): boolean {
  return (error as SdkError).name === 'NoSuchKey';
}

/** Google answers the deletion of a missing object with 404, where Amazon answers with success. */
export function isDeletedAlready(error: unknown): boolean {
  return statusOf(error) === 404 && (error as SdkError).name !== 'NoSuchBucket';
}

export function isThrottled(error: unknown): boolean {
  return statusOf(error) === 429 || /^(SlowDown|OperationAborted)/.test((error as SdkError).name);
}

/** The answer to `If-None-Match: *` if the object exists. */
export function isTaken(error: unknown): boolean {
  return statusOf(error) === 412;
}

/** Another request for the key has come between the condition and the write. Amazon says to repeat it. */
export function isContended(error: unknown): boolean {
  return (error as SdkError).name === 'ConditionalRequestConflict';
}

/**
 * Whether the store may have refused a header that it does not know. Stores differ here, so this guesses widely: an error with another
 * cause recurs when the request is repeated without the header.
 */
export function mayBeUnsupported(error: unknown): boolean {
  return statusOf(error) === 501 || (statusOf(error) === 400 && (error as SdkError).name !== 'RequestTimeout');
}

/** Whether the credentials may be outdated. Stores refuse those with many error codes, but with few HTTP statuses. */
export function mayBeCredentials(error: unknown): boolean {
  return [400, 401, 403].includes(statusOf(error)) || (error as SdkError).name === 'CredentialsProviderError';
}

/** Turns an error of the SDK into one with the cause and a remedy. `failure` says which call has failed. */
export function explained(failure: string, error: unknown): ArchiveError {
  const { name, message, code } = error as SdkError;
  const status = statusOf(error);
  const cause = `${code ?? name}: ${message.split('\n')[0]}`;
  const remedy = REMEDIES.find(([pattern]) => pattern.test(cause))?.[1] ?? remedyByStatus(error);
  return status === 0
    ? new ArchiveError(`${failure} (${cause}): ${remedy}`)
    : new StoreRefusal(`${failure} (HTTP ${status}, ${cause}): ${remedy}`);
}

function remedyByStatus(error: unknown): string {
  const status = statusOf(error);
  if (status === 0) return 'check the endpoint, the region and the network';
  if (isThrottled(error)) return 'the store limits the rate of requests, so raise its limit if this lasts';
  if (status === 401) return 'check the credentials';
  if (status === 403) return 'allow s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject';
  if (status === 413) return 'let the store and the proxies before it take objects of 64 MB';
  if (status >= 500 && status !== 501) return 'the store or a proxy before it has a fault, so check its health if this lasts';
  return status < 400 || status === 404 || status === 405 ? NO_S3 : "look this code up in the store's documentation";
}
