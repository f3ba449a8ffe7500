/** On each unsupported system, the message names what is missing. */
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { explainRocksDbFailure, GLIBC_MIN, GLIBCXX_MIN, ROCKSDB_TARGETS, type System } from './system-requirements.ts';

const debian: System = { platform: 'linux', arch: 'x64', release: '6.1.0', glibc: '2.36' };
const noAddon = "Error: Cannot find addon '.'\nCandidates:\n- file:///a";
const oldCpp = "Error: /lib64/libstdc++.so.6: version `GLIBCXX_3.4.30' not found";

test.each<[string, string, Partial<System>, string]>([
  ['RHEL 9', oldCpp, { glibc: '2.34' }, 'needs the libstdc++ of GCC 12'],
  ['Debian 11', oldCpp, { glibc: '2.31' }, 'needs glibc 2.34 or newer, and this system has 2.31'],
  ['Alpine', noAddon, { glibc: undefined }, 'this system has musl'],
  ['a slim image', 'Error: libatomic.so.1: cannot open shared object file', {}, 'apt-get install libatomic1'],
  ['macOS 12', 'Error: dlopen failed', { platform: 'darwin', release: '21.6.0', glibc: undefined }, 'macOS 13'],
  ['a 32-bit system', noAddon, { arch: 'arm' }, 'no build for linux on arm'],
])('on %s, one line says what is missing', (_system, error, system, expected) => {
  const text = explainRocksDbFailure(error, { ...debian, ...system });
  expect(text).toContain(expected);
  expect(text).not.toContain('\n');
});

test('a system that has everything is not blamed', () => {
  expect(explainRocksDbFailure('Error: file too short', debian)).toBe('Error: file too short');
});

test('the requirements are those of the installed binaries', () => {
  const prebuilds = join(dirname(createRequire(import.meta.url).resolve('rocksdb-native')), 'prebuilds');
  expect(readdirSync(prebuilds).filter((target) => !/^(android|ios)/.test(target))).toEqual(ROCKSDB_TARGETS);
  const binary = readFileSync(join(prebuilds, 'linux-x64', 'rocksdb-native.node'), 'latin1');
  const newest = (library: string): string | undefined =>
    Array.from(binary.matchAll(new RegExp(`${library}_([\\d.]+)`, 'g')), ([, version = '']) => version)
      .sort((left, right) => left.localeCompare(right, 'en', { numeric: true }))
      .at(-1);
  expect([newest('GLIBC'), newest('GLIBCXX')]).toEqual([GLIBC_MIN, GLIBCXX_MIN]);
});
