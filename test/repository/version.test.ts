/** All packages of all languages have one version. */

import { expect, it } from 'vitest';
import { changesFor, version } from '../../tools/release/version.mjs';

it('every file names the version of the top package.json', () => {
  expect([...changesFor(version).keys()], 'run: npm run release -- set-version').toEqual([]);
});

it('a new version reaches the manifest and the user agent of each language', () => {
  const changes = changesFor('0.99.0-rc.1');
  const paths = [
    'package.json',
    'package-lock.json',
    'broker/src/shell/platform/version.ts',
    'clients/typescript/package.json',
    'clients/typescript/src/version.ts',
    'clients/python/pyproject.toml',
    'clients/python/src/millrace/_version.py',
    'clients/go/millrace/version.go',
    'clients/go/s3store/go.mod',
    'clients/java/pom.xml',
    'clients/java/client/src/internal/connection/dev/millrace/Connection.java',
    'clients/rust/Cargo.toml',
    'clients/rust/Cargo.lock',
    'clients/rust/src/client/mod.rs',
    'deploy/kubernetes/millrace.yaml',
  ];
  expect(paths.filter((path) => !changes.get(path)?.includes('0.99.0-rc.1'))).toEqual([]);
});

it.each(['', '0.6', 'v0.6.0', '0.06.0', '0.6.0-SNAPSHOT'])('refuses the version "%s"', (wanted) => {
  expect(() => changesFor(wanted)).toThrow('Expected a version such as');
});
