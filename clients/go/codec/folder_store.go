// An object store in a folder, for the large values that the codec keeps out of the broker, and file helpers with
// fsync.

package codec

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
)

// FolderStore keeps objects as files of a folder, which must exist and be shared by all programs.
type FolderStore struct{ Path string }

// Put writes an object durably.
func (f FolderStore) Put(_ context.Context, id string, content []byte) error {
	file, err := f.fileOf(id)
	if err != nil {
		return err
	}
	// Nobody knows the id before this returns, so nobody sees a part of the file.
	if err := writeDurably(file, content, 0o666); err != nil {
		return err
	}
	return syncFolders(f.Path)
}

// Get reads an object.
func (f FolderStore) Get(_ context.Context, id string) ([]byte, error) {
	file, err := f.fileOf(id)
	if err != nil {
		return nil, err
	}
	return os.ReadFile(file)
}

func (f FolderStore) fileOf(id string) (string, error) {
	if !objectIDForm.MatchString(id) {
		return "", malformed("its object has no valid id")
	}
	return filepath.Join(f.Path, id), expectFolder(f.Path)
}

// expectFolder fails for a missing folder. Creating it would hide a typo or a volume that is not mounted, and the store
// would write where nobody else reads.
func expectFolder(path string) error {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return fail(Unavailable, "expected the folder %q of the codec, but it does not exist. Create or mount it", path)
	}
	return nil
}

func writeDurably(path string, content []byte, mode fs.FileMode) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Sync(), file.Close())
}

func syncFolders(paths ...string) error {
	// Windows cannot sync a folder.
	if runtime.GOOS == "windows" {
		return nil
	}
	for _, path := range paths {
		folder, err := os.Open(path)
		if err != nil {
			return err
		}
		if err := errors.Join(folder.Sync(), folder.Close()); err != nil {
			return err
		}
	}
	return nil
}
