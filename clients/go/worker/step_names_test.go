package worker

import (
	"hash/crc32"
	"strings"
	"testing"
	"time"
)

func TestNamesAndDigestsAreThoseOfAllLanguages(t *testing.T) {
	if got := Key("pay", time.March) + Key("pay", "a"); got != "pay[3]pay[a]" {
		t.Errorf("got the keys %s", got)
	}
	if got := followUpOf(strings.Repeat("😀", 128), " (undo)", 4); got != (entryKey{stepKind, strings.Repeat("😀", 124) + " (undo)", 5}) {
		t.Errorf("got %s", got)
	}
	want := crc32.ChecksumIEEE([]byte("{\"a\":\"<\u2028\\\\u2028\",\"b\":1}\n{}\n"))
	if got := digestOf([]string{`{"b":1,"a":"\u003c\u2028\\u2028"}`, "{}"}); got != want {
		t.Errorf("expected the digest %d, but got %d", want, got)
	}
}
