package s3store_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"millrace.dev/clients/go/codec"
	"millrace.dev/clients/go/s3store"
)

// oneBucket answers as S3 does with the bucket "documents", which has Object Lock.
type oneBucket struct{ objects sync.Map }

func (b *oneBucket) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	switch content, exists := b.objects.Load(request.URL.Path); {
	case !strings.HasPrefix(request.URL.Path, "/documents"):
		http.Error(response, "<Error><Code>NoSuchBucket</Code></Error>", http.StatusNotFound)
	case request.Method == http.MethodPut:
		body, _ := io.ReadAll(request.Body)
		md5Sum, shaSum, text := md5.Sum(body), sha256.Sum256(body), base64.StdEncoding.EncodeToString
		hasChecksum := request.Header.Get("Content-MD5") == text(md5Sum[:]) || request.Header.Get("X-Amz-Checksum-Sha256") == text(shaSum[:])
		if request.URL.Path != "/documents" && !hasChecksum {
			http.Error(response, "<Error><Code>InvalidRequest</Code></Error>", http.StatusBadRequest)
			return
		}
		b.objects.Store(request.URL.Path, body)
	case exists:
		_, _ = response.Write(content.([]byte))
	default:
		http.Error(response, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
	}
}

// S3STORE_TEST_ENDPOINT names a real server, such as that of test/features/archive/s3-server.ts.
func TestValuesPassThroughABucket(t *testing.T) {
	server := httptest.NewServer(&oneBucket{})
	defer server.Close()
	client := s3.New(s3.Options{
		BaseEndpoint: aws.String(cmp.Or(os.Getenv("S3STORE_TEST_ENDPOINT"), server.URL)), UsePathStyle: true, Region: "us-east-1",
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: "millrace", SecretAccessKey: "only-for-this-test"}, nil
		}),
	})
	if _, err := client.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String("documents")}); err != nil {
		t.Fatal(err)
	}
	codecOf := func(bucket, prefix string) *codec.Codec {
		made, err := codec.New(codec.Options{Offload: &codec.Offload{Store: s3store.New(client, bucket, prefix)}})
		if err != nil {
			t.Fatal(err)
		}
		return made
	}
	var given, read struct{ Scan []byte }
	given.Scan = bytes.Repeat([]byte{0, 255}, 500_000)
	text, err := codecOf("documents", "claims/").Encode(t.Context(), given)
	if err != nil || len(text) > 1000 {
		t.Fatalf("expected a reference, but got %d bytes and %v", len(text), err)
	}
	if err := codecOf("documents", "claims/").Decode(t.Context(), text, &read); err != nil || !bytes.Equal(read.Scan, given.Scan) {
		t.Errorf("expected the value back, but got %d bytes and %v", len(read.Scan), err)
	}
	if err := s3store.New(client, "documents", "claims/").MarkCluster(t.Context(), "one"); err != nil {
		t.Error(err)
	}
	for bucket, want := range map[string]error{"documents": codec.ObjectMissing, "misspelt": codec.Unavailable} {
		if err := codecOf(bucket, "other/").Decode(t.Context(), text, &read); !errors.Is(err, want) {
			t.Errorf("expected %v from the bucket %s, but got %v", want, bucket, err)
		}
	}
}
