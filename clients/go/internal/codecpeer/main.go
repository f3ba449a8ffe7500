// A test program that encodes and decodes values with the Go codec, to check it against the codecs of the other SDKs.
// Each line of its input is a command: test/conformance/languages/codec-pairs.ts describes them.
package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"strings"

	"millrace.dev/clients/go/codec"
	"millrace.dev/clients/go/internal/variables"
)

func main() {
	ctx, keys := context.Background(), codec.FolderKeys{Path: os.Args[1]}
	values := must(codec.New(codec.Options{
		Offload: &codec.Offload{Store: codec.FolderStore{Path: os.Args[1]}},
		Encrypt: &codec.Encrypt{Keys: keys, Variables: []string{"iban", "passport"}, Subject: "customerId"},
	}))
	for line := range strings.Lines(string(must(io.ReadAll(os.Stdin)))) {
		var tree any
		switch verb, text, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); verb {
		case "write":
			check(variables.Decode(text, &tree))
			fmt.Println(must(values.Encode(ctx, withBytes(tree))))
		case "read":
			check(values.Decode(ctx, text, &tree))
			fmt.Println(string(must(json.Marshal(tree))))
		default:
			fmt.Println(must(keys.Rotate(ctx, text)).ID)
		}
	}
}

func withBytes(tree any) any {
	switch parts := tree.(type) {
	case []any:
		for index, part := range parts {
			parts[index] = withBytes(part)
		}
	case map[string]any:
		if text, isBinary := parts["$bytes"].(string); isBinary {
			return must(base64.StdEncoding.DecodeString(text))
		}
		for name, part := range parts {
			parts[name] = withBytes(part)
		}
	}
	return tree
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
