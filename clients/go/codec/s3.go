// An object store in Amazon S3 or a compatible service, for the large values that the codec keeps out of the broker.

package codec

import "context"

// An S3Client is what [S3Store] needs of the S3 library that you use.
type S3Client interface {
	PutObject(ctx context.Context, bucket, key string, content []byte) error
	// GetObject fails with fs.ErrNotExist for the code NoSuchKey.
	GetObject(ctx context.Context, bucket, key string) ([]byte, error)
}

// S3Store keeps objects in a bucket. Without the permission s3:ListBucket, S3 reports a missing object
// as a denied access.
type S3Store struct {
	Client S3Client
	Bucket string
	// Prefix begins the key of each object, such as "claims/".
	Prefix string
}

// Put uploads an object.
func (s S3Store) Put(ctx context.Context, id string, content []byte) error {
	return s.Client.PutObject(ctx, s.Bucket, s.Prefix+id, content)
}

// Get downloads an object.
func (s S3Store) Get(ctx context.Context, id string) ([]byte, error) {
	return s.Client.GetObject(ctx, s.Bucket, s.Prefix+id)
}
