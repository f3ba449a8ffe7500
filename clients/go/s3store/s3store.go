// Package s3store keeps the large values of a codec in Amazon S3 or a compatible service, through the AWS SDK for Go v2.
//
//	store := s3store.New(s3.NewFromConfig(config), "documents", "claims/")
//	values, err := codec.New(codec.Options{Offload: &codec.Offload{Store: store}})
package s3store

import (
	"bytes"
	"context"
	"crypto/fips140"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"millrace.dev/clients/go/codec"
)

// New returns a store whose keys begin with prefix. The endpoint, credentials and retries are those of the client, which needs
// s3:PutObject, s3:GetObject and s3:ListBucket.
func New(client *s3.Client, bucket, prefix string) codec.S3Store {
	return codec.S3Store{Client: objects{client}, Bucket: bucket, Prefix: prefix}
}

type objects struct{ client *s3.Client }

func (o objects) PutObject(ctx context.Context, bucket, key string, content []byte) error {
	input := &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(content)}
	// Object Lock demands a checksum. Compatible stores all take MD5, which FIPS forbids.
	if fips140.Enabled() {
		sum := sha256.Sum256(content)
		input.ChecksumSHA256 = aws.String(base64.StdEncoding.EncodeToString(sum[:]))
	} else {
		sum := md5.Sum(content)
		input.ContentMD5 = aws.String(base64.StdEncoding.EncodeToString(sum[:]))
	}
	_, err := o.client.PutObject(ctx, input)
	return err
}

func (o objects) GetObject(ctx context.Context, bucket, key string) ([]byte, error) {
	answer, err := o.client.GetObject(ctx, &s3.GetObjectInput{Bucket: &bucket, Key: &key})
	// A missing bucket also has the status 404, but is a wrong setting and no lost value.
	if errors.As(err, new(*types.NoSuchKey)) {
		return nil, fmt.Errorf("%w: %w", fs.ErrNotExist, err)
	}
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	return io.ReadAll(answer.Body)
}
