/**
 * Says what a system lacks when a native library cannot be loaded. The requirements are those of the binaries in
 * rocksdb-native; a test compares them with the installed ones.
 */
import { release } from 'node:os';

export const GLIBC_MIN = '2.34';
/** The version of libstdc++ that comes with GCC 12. */
export const GLIBCXX_MIN = '3.4.30';
/** macOS 13. */
const DARWIN_MIN = 22;
export const ROCKSDB_TARGETS: readonly string[] = ['darwin-arm64', 'darwin-x64', 'linux-arm64', 'linux-x64', 'win32-arm64', 'win32-x64'];

const NEWER_LINUX = 'Use Debian 12, Ubuntu 22.04, RHEL 10 or newer, or run the broker in a container built from the Dockerfile of Millrace';

export interface System {
  /** As `process.platform` and `process.arch`. */
  readonly platform: string;
  readonly arch: string;
  /** Version of the kernel. */
  readonly release: string;
  /** Undefined if the C library is another one. */
  readonly glibc: string | undefined;
}

/** Takes some milliseconds, so call it only after a failure. */
function thisSystem(): System {
  const { header } = process.report.getReport() as { readonly header: { readonly glibcVersionRuntime?: string } };
  return { platform: process.platform, arch: process.arch, release: release(), glibc: header.glibcVersionRuntime };
}

/** Returns the first line of the loader's error, after what is missing and the remedy if they are known. */
export function explainRocksDbFailure(error: string, system = thisSystem()): string {
  const [reported = ''] = error.split('\n');
  const missing = missingForRocksDb(error, system);
  return missing === undefined ? reported : `${missing} (${reported})`;
}

function missingForRocksDb(error: string, { platform, arch, release: kernel, glibc }: System): string | undefined {
  if (!ROCKSDB_TARGETS.includes(`${platform}-${arch}`))
    return `there is no build for ${platform} on ${arch}. The broker runs on Linux, macOS and Windows, on x64 and arm64`;
  if (platform === 'darwin' && Number.parseInt(kernel, 10) < DARWIN_MIN) return 'it needs macOS 13 or newer';
  if (platform !== 'linux') return undefined;
  if (glibc === undefined)
    return 'it needs glibc, and this system has musl, as Alpine does. Use a system or an image with glibc, such as node:26-slim with libatomic1';
  if (glibc.localeCompare(GLIBC_MIN, 'en', { numeric: true }) < 0)
    return `it needs glibc ${GLIBC_MIN} or newer, and this system has ${glibc}. ${NEWER_LINUX}`;
  if (/GLIBCXX_|CXXABI_/.test(error))
    return `it needs the libstdc++ of GCC 12 or newer (GLIBCXX_${GLIBCXX_MIN}), and this system has an older one. ${NEWER_LINUX}`;
  if (error.includes('libatomic.so'))
    return 'the library libatomic is missing. Install it: `apt-get install libatomic1`, or `dnf install libatomic`';
  return undefined;
}
