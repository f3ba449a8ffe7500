/** What the broker runs of the AWS SDK. The build replaces the compiled file with a bundle, so that nobody installs the SDK. */
export {
  DeleteObjectCommand,
  GetBucketLifecycleConfigurationCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
