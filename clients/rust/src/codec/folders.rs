//! The payload codec's object store (for large values) and key store (for encryption) in folders, in a layout that all SDKs share.
//!
//! Each subject (the owner of keys, such as a customer) has a subfolder with the files `1.key`, `2.key` and so on, of which the highest is
//! current. Deleting a subject leaves the tombstone file `deleted`, which blocks new keys. A `.use` file records one "use" of the keys: the
//! subject variable, tenant and cluster of a writer. `millrace erase --keys` reads these files to refuse the store of another cluster. See
//! "Object stores", "Key stores" and "Marks" in docs/reference/codec-format.md.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::contents::{digest_of, random_bytes, random_id};
use super::envelope::{OBJECT_ID_DIGITS, is_hex};
use super::error::{CodecError, CodecFailure};
use super::stores::{Key, KeyStore, ObjectStore, StoreError};
use super::threads::in_pool;

const DELETED: &str = "deleted";
const KEY_DIGITS_MAX: usize = 15;
/// Beyond this many uses, only the empty use `{}` is written. It says that the list is incomplete.
const USES_MAX: usize = 64;

type Stored<T> = Result<T, StoreError>;

/// Keeps objects as files of a folder, which must exist and be shared by all clients and workers.
#[derive(Debug, Clone)]
pub struct FolderStore(PathBuf);

impl FolderStore {
    /// It does not look at the folder yet.
    pub fn new(folder: impl Into<PathBuf>) -> Self {
        Self(folder.into())
    }

    fn file_of(&self, id: &str) -> Stored<PathBuf> {
        if is_hex(id, OBJECT_ID_DIGITS) { Ok(self.0.join(id)) } else { Err(CodecError::malformed("its object has no valid id").into()) }
    }
}

impl ObjectStore for FolderStore {
    async fn put(&self, id: &str, content: Vec<u8>) -> Stored<()> {
        let file = self.file_of(id)?;
        // No atomic rename is needed: no reader learns the id before the file is complete.
        within(&self.0, move |folder| Ok(write(&file, &content, 0o666).and_then(|()| sync(folder))?)).await
    }

    async fn get(&self, id: &str) -> Stored<Option<Vec<u8>>> {
        let file = self.file_of(id)?;
        within(&self.0, move |_| Ok(unless_missing(fs::read(file))?)).await
    }

    async fn mark_cluster(&self, identity: &str) -> Stored<()> {
        let mark = self.0.join(format!(".cluster-{identity}"));
        within(&self.0, move |folder| Ok(fs::create_dir_all(mark).and_then(|()| sync(folder))?)).await
    }
}

/// Keeps keys as unencrypted files of a folder, which must exist and be shared by all clients and workers. Its file system needs hard
/// links. Keep it apart from the broker's data and backups.
#[derive(Debug, Clone)]
pub struct FolderKeys {
    root: PathBuf,
    age_max: Option<Duration>,
}

impl FolderKeys {
    /// It does not look at the folder yet.
    pub fn new(folder: impl Into<PathBuf>) -> Self {
        Self { root: folder.into(), age_max: None }
    }

    /// Makes a write first rotate a subject's key that is older than `age`. Default: never.
    #[must_use]
    pub fn rotate_after(mut self, age: Duration) -> Self {
        self.age_max = Some(age);
        self
    }

    /// Records a use, given as JSON, unless it is recorded already.
    pub(super) async fn note_use(&self, subject: &str, text: String) -> Stored<()> {
        self.of(subject, move |subject| subject.note_use(&text)).await
    }

    async fn of<T: Send + 'static>(&self, subject: &str, work: impl FnOnce(Subject) -> Stored<T> + Send + 'static) -> Stored<T> {
        let name = subject.to_owned();
        within(&self.root, move |root| work(Subject { folder: root.join(digest_of(name.as_bytes())), name })).await
    }
}

impl KeyStore for FolderKeys {
    async fn current(&self, subject: &str) -> Stored<Key> {
        let age_max = self.age_max;
        self.of(subject, move |subject| subject.current(age_max)).await
    }

    async fn get(&self, subject: &str, id: &str) -> Stored<Option<Key>> {
        let number = number_of(id);
        self.of(subject, move |subject| subject.get(number)).await
    }

    async fn rotate(&self, subject: &str) -> Stored<Key> {
        self.of(subject, |subject| subject.create(subject.newest()? + 1)).await
    }

    async fn delete(&self, subject: &str) -> Stored<usize> {
        self.of(subject, |subject| subject.delete()).await
    }
}

struct Subject {
    folder: PathBuf,
    name: String,
}

impl Subject {
    fn current(&self, age_max: Option<Duration>) -> Stored<Key> {
        let newest = self.newest()?;
        let age = || fs::metadata(self.file_of(newest)).ok()?.modified().ok()?.elapsed().ok();
        if newest == 0 || age_max.is_some_and(|most| age() > Some(most)) { self.create(newest + 1) } else { self.existing(newest) }
    }

    fn get(&self, number: Option<u64>) -> Stored<Option<Key>> {
        let bytes = number.map(|number| unless_missing(fs::read(self.file_of(number)))).transpose()?.flatten();
        // Checked after the read, so that a concurrent deletion is not reported as a missing key.
        self.expect_undeleted()?;
        let Some((number, bytes)) = number.zip(bytes) else { return Ok(None) };
        let damaged = |_| CodecError::new(CodecFailure::Damaged, format!("expected 32 bytes in {}", self.file_of(number).display()));
        Ok(Some(Key { id: number.to_string(), secret: bytes.try_into().map_err(damaged)? }))
    }

    fn existing(&self, number: u64) -> Stored<Key> {
        self.get(Some(number))?.ok_or_else(|| CodecError::key_missing(&self.name, &number.to_string()).into())
    }

    fn create(&self, number: u64) -> Stored<Key> {
        self.make_folder()?;
        let (draft, file) = (self.folder.join(format!("{}.tmp", random_id()?)), self.file_of(number));
        // Unlike a rename, a link does not replace the key of a process that was first.
        let linked = write(&draft, &random_bytes::<32>()?, 0o600).and_then(|()| fs::hard_link(&draft, &file));
        unless_missing(fs::remove_file(draft))?;
        match linked {
            _ if self.is_deleted()? => drop(unless_missing(fs::remove_file(file))?),
            Err(error) if error.kind() != ErrorKind::AlreadyExists => return Err(error.into()),
            _ => {}
        }
        self.sync()?;
        self.existing(number)
    }

    fn delete(&self) -> Stored<usize> {
        self.make_folder()?;
        write(&self.folder.join(DELETED), &[], 0o600)?;
        self.sync()?;
        let names = self.names()?;
        for name in names.iter().filter(|name| *name != DELETED) {
            unless_missing(fs::remove_file(self.folder.join(name)))?;
        }
        sync(&self.folder)?;
        Ok(numbers_of(&names).count())
    }

    fn note_use(&self, text: &str) -> Stored<()> {
        self.expect_undeleted()?;
        let names = self.names()?;
        let count = names.iter().filter(|name| name.ends_with(".use")).count();
        if count == 0 && numbers_of(&names).next().is_some() {
            self.write_use("{}")?;
        }
        self.write_use(if count < USES_MAX { text } else { "{}" })
    }

    fn write_use(&self, text: &str) -> Stored<()> {
        let file = self.folder.join(format!("{}.use", digest_of(text.as_bytes())));
        if file.try_exists()? {
            return Ok(());
        }
        let draft = self.folder.join(format!("{}.tmp", random_id()?));
        match self.make_folder().and_then(|()| write(&draft, text.as_bytes(), 0o600)).and_then(|()| fs::rename(&draft, file)) {
            // Not errors: a program with read-only access must still be able to encrypt, and a concurrent deletion removes the draft.
            Err(error) if matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem | ErrorKind::NotFound) => {
                Ok(())
            }
            written => Ok(written.and_then(|()| sync(&self.folder))?),
        }
    }

    /// The number of the newest key, or 0 if there is none.
    fn newest(&self) -> Stored<u64> {
        self.expect_undeleted()?;
        Ok(numbers_of(&self.names()?).max().unwrap_or(0))
    }

    fn names(&self) -> io::Result<Vec<String>> {
        let entries = unless_missing(fs::read_dir(&self.folder))?.into_iter().flatten();
        entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    fn file_of(&self, number: u64) -> PathBuf {
        self.folder.join(format!("{number}.key"))
    }

    fn make_folder(&self) -> io::Result<()> {
        let mut builder = DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        builder.recursive(true).create(&self.folder)
    }

    fn sync(&self) -> io::Result<()> {
        self.folder.ancestors().take(2).try_for_each(sync)
    }

    fn is_deleted(&self) -> io::Result<bool> {
        self.folder.join(DELETED).try_exists()
    }

    fn expect_undeleted(&self) -> Stored<()> {
        if self.is_deleted()? { Err(CodecError::key_deleted(&self.name).into()) } else { Ok(()) }
    }
}

fn number_of(id: &str) -> Option<u64> {
    id.parse().ok().filter(|_| id.len() <= KEY_DIGITS_MAX && !id.starts_with(['0', '+']))
}

fn numbers_of(names: &[String]) -> impl Iterator<Item = u64> {
    names.iter().filter_map(|name| number_of(name.strip_suffix(".key")?))
}

/// Runs `work` in a blocking thread. Fails if the folder is missing, because unmounted storage must not look like an empty store.
async fn within<T: Send + 'static>(folder: &Path, work: impl FnOnce(&Path) -> Stored<T> + Send + 'static) -> Stored<T> {
    let folder = folder.to_owned();
    let missing = |folder: &Path| format!("expected the folder {}, but it is missing. Create or mount it", folder.display());
    in_pool(move || if folder.is_dir() { work(&folder) } else { Err(missing(&folder).into()) }).await?
}

fn unless_missing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

#[cfg_attr(not(unix), expect(unused_variables, reason = "only Unix has modes"))]
fn write(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, mode);
    let mut file = options.write(true).create(true).truncate(true).open(path)?;
    file.write_all(content)?;
    file.sync_all()
}

/// Syncs a folder, except on Windows, which cannot open one.
fn sync(folder: &Path) -> io::Result<()> {
    if cfg!(unix) { File::open(folder)?.sync_all() } else { Ok(()) }
}
