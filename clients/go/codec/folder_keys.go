// A store of encryption keys in a folder. Each "subject" (whose data a key encrypts, such as a customer) has a
// subfolder with the files 1.key, 2.key and so on, of which the highest is current. The file "deleted" is a tombstone
// once the keys are destroyed. All SDKs share this layout: see "Key stores" in docs/reference/codec-format.md.

package codec

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const deletedFile = "deleted"

var keyFileForm = regexp.MustCompile(`^[1-9][0-9]{0,14}\.key$`)

// FolderKeys keeps keys as unencrypted files of a folder, which must exist and be shared by all programs.
// Its file system needs hard links. Keep it apart from the broker's data and backups.
type FolderKeys struct {
	Path string
	// RotateAfter: a subject whose newest key is older gets a new one with its next write. Default: never.
	RotateAfter time.Duration
}

// Current returns the newest key, and creates the first one.
func (f FolderKeys) Current(ctx context.Context, subject string) (Key, error) {
	newest, err := f.newest(subject)
	if err != nil {
		return Key{}, err
	}
	id := strconv.FormatInt(newest, 10)
	info, err := os.Stat(f.fileOf(subject, id+".key"))
	if newest == 0 || (err == nil && f.RotateAfter > 0 && time.Since(info.ModTime()) > f.RotateAfter) {
		return f.create(ctx, subject, newest+1)
	}
	secret, err := f.Get(ctx, subject, id)
	return Key{ID: id, Secret: secret}, err
}

// Get returns the secret of a key.
func (f FolderKeys) Get(_ context.Context, subject, id string) ([]byte, error) {
	if err := expectFolder(f.Path); err != nil {
		return nil, err
	}
	secret, err := []byte(nil), fs.ErrNotExist
	if keyFileForm.MatchString(id + ".key") {
		secret, err = os.ReadFile(f.fileOf(subject, id+".key"))
	}
	// After the read, so that a key which is being deleted does not count as missing.
	if f.isDeleted(subject) {
		return nil, deleted(subject)
	}
	return secret, err
}

// Rotate adds a key, which becomes the current one. Earlier keys still open their values.
func (f FolderKeys) Rotate(ctx context.Context, subject string) (Key, error) {
	newest, err := f.newest(subject)
	if err != nil {
		return Key{}, err
	}
	return f.create(ctx, subject, newest+1)
}

// Delete destroys all keys of a subject for good, and returns their number. It is safe to repeat.
func (f FolderKeys) Delete(_ context.Context, subject string) (keys int, err error) {
	folder := f.fileOf(subject, "")
	if err := expectFolder(f.Path); err != nil {
		return 0, err
	}
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return 0, err
	}
	if err := errors.Join(writeDurably(f.fileOf(subject, deletedFile), nil, 0o600), syncFolders(folder, f.Path)); err != nil {
		return 0, err
	}
	files, err := os.ReadDir(folder)
	for _, file := range files {
		if keyFileForm.MatchString(file.Name()) {
			keys++
		}
		if file.Name() != deletedFile {
			err = errors.Join(err, os.RemoveAll(f.fileOf(subject, file.Name())))
		}
	}
	return keys, errors.Join(err, syncFolders(folder))
}

func (f FolderKeys) fileOf(subject, name string) string {
	return filepath.Join(f.Path, digestOf([]byte(subject)), name)
}

func (f FolderKeys) isDeleted(subject string) bool {
	_, err := os.Stat(f.fileOf(subject, deletedFile))
	return err == nil
}

func deleted(subject string) error {
	return fail(KeyDeleted, "the keys of the subject %q were deleted. Its values cannot be read or written any more. "+
		"Cancel the instance, or use a new subject", subject)
}

// newest returns 0 if there is no key.
func (f FolderKeys) newest(subject string) (newest int64, err error) {
	if err := expectFolder(f.Path); err != nil {
		return 0, err
	}
	files, err := os.ReadDir(f.fileOf(subject, ""))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	for _, file := range files {
		if file.Name() == deletedFile {
			return 0, deleted(subject)
		}
		if keyFileForm.MatchString(file.Name()) {
			number, _ := strconv.ParseInt(strings.TrimSuffix(file.Name(), ".key"), 10, 64) // The form allows no other.
			newest = max(newest, number)
		}
	}
	return newest, nil
}

func (f FolderKeys) create(ctx context.Context, subject string, number int64) (Key, error) {
	id, folder := strconv.FormatInt(number, 10), f.fileOf(subject, "")
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return Key{}, err
	}
	draft, file, secret := f.fileOf(subject, rand.Text()+".tmp"), f.fileOf(subject, id+".key"), make([]byte, keyBytes)
	_, _ = rand.Read(secret) // It never fails.
	err := writeDurably(draft, secret, 0o600)
	if err == nil {
		// Unlike a rename, a link does not replace the key of a process that was first.
		if err = os.Link(draft, file); errors.Is(err, fs.ErrExist) {
			err = nil
		}
	}
	err = errors.Join(err, os.RemoveAll(draft))
	if f.isDeleted(subject) {
		// The subject was deleted meanwhile, so the new key must go. The deletion also removes temporary files, so a
		// failed link is no error here.
		err = os.RemoveAll(file)
	}
	if err := errors.Join(err, syncFolders(folder, f.Path)); err != nil {
		return Key{}, err
	}
	secret, err = f.Get(ctx, subject, id)
	return Key{ID: id, Secret: secret}, err
}
