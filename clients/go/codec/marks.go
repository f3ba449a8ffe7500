// Records which cluster uses the codec's stores: as a "mark" with the cluster's identity in the object store, and as a
// "use" file beside the encryption keys of each subject (such as a customer). millrace sweep, which deletes unused
// objects, and millrace erase, which deletes keys, can then refuse to delete what another cluster needs. See "Marks" in
// docs/reference/codec-format.md.

package codec

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"syscall"

	"millrace.dev/clients/go/internal/variables"
)

// usesMax is the most uses that are recorded for a subject. Beyond it, an empty use marks the list as incomplete.
const usesMax = 64

var identityForm = regexp.MustCompile(`^[\w-]{1,64}$`)

// A ClusterMarker is an [ObjectStore] that records which clusters use it, so that millrace sweep does not delete the
// objects of another cluster.
type ClusterMarker interface {
	// MarkCluster creates the empty object ".cluster-" + identity. It is called repeatedly, and its failure fails no write.
	MarkCluster(ctx context.Context, identity string) error
}

// MarkCluster implements [ClusterMarker].
func (f FolderStore) MarkCluster(_ context.Context, identity string) error {
	name, err := markName(identity)
	if err != nil {
		return err
	}
	if err := os.Mkdir(filepath.Join(f.Path, name), 0o777); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncFolders(f.Path)
}

// MarkCluster implements [ClusterMarker].
func (s S3Store) MarkCluster(ctx context.Context, identity string) error {
	name, err := markName(identity)
	if err != nil {
		return err
	}
	return s.Client.PutObject(ctx, s.Bucket, s.Prefix+name, []byte{})
}

func markName(identity string) (string, error) {
	if !identityForm.MatchString(identity) {
		return "", fmt.Errorf("expected the identity of a cluster, but got %q", identity)
	}
	return ".cluster-" + identity, nil
}

type keyUse struct {
	SubjectName     string `json:"subjectName,omitempty"`
	TenantID        string `json:"tenantId,omitempty"`
	ClusterIdentity string `json:"clusterIdentity,omitempty"`
}

func (s *session) WriteFor(owner variables.Owner) { s.owner = owner }

func (s *session) markStore(ctx context.Context) {
	if marker, hasMarks := s.codec.store.(ClusterMarker); hasMarks && s.owner.Cluster != nil {
		if err := s.owner.Cluster.Mark(ctx, marker.MarkCluster); err != nil {
			s.warnOnce(noMarkWarning, "error", err)
		}
	}
}

func (s *session) noteKeyUse(ctx context.Context, subject string) error {
	folder, isFolder := s.codec.encrypt.Keys.(interface{ noteUse(string, keyUse) error })
	if !isFolder {
		return nil
	}
	use := keyUse{SubjectName: s.codec.encrypt.Subject, TenantID: s.owner.TenantID}
	if s.owner.Cluster != nil {
		use.ClusterIdentity = s.owner.Cluster.Identity(ctx)
	}
	err := folder.noteUse(subject, use)
	// Recording a use is optional. A program with read-only access must still encrypt, and a concurrent deletion
	// removes temporary files.
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (f FolderKeys) noteUse(subject string, use keyUse) error {
	if err := expectFolder(f.Path); err != nil || f.isDeleted(subject) {
		return err
	}
	files, err := os.ReadDir(f.fileOf(subject, ""))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	counts := map[string]int{}
	for _, file := range files {
		counts[filepath.Ext(file.Name())]++
	}
	if counts[".use"] >= usesMax {
		return f.writeUse(subject, keyUse{})
	}
	if counts[".use"] == 0 && counts[".key"] > 0 {
		if err := f.writeUse(subject, keyUse{}); err != nil {
			return err
		}
	}
	return f.writeUse(subject, use)
}

func (f FolderKeys) writeUse(subject string, use keyUse) error {
	text, err := textOf(use)
	if err != nil {
		return err
	}
	folder, file := f.fileOf(subject, ""), f.fileOf(subject, digestOf(text)+".use")
	if _, err := os.Stat(file); err == nil {
		return nil
	}
	draft := f.fileOf(subject, rand.Text()+".tmp")
	if err := errors.Join(os.MkdirAll(folder, 0o700), writeDurably(draft, text, 0o600)); err != nil {
		return err
	}
	return errors.Join(os.Rename(draft, file), syncFolders(folder))
}
