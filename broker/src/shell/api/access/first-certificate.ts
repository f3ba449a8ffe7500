/** Makes a private certificate authority and a server certificate, so that generated passwords never travel in plain. */
// The library below needs this polyfill, and needs it first.
import 'reflect-metadata';
import { createPrivateKey, createPublicKey, X509Certificate as StoredCertificate, type webcrypto } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import * as x509 from '@peculiar/x509';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const DAY_MS = 86_400_000;
/** Nothing renews these certificates, and their end would stop all clients. */
const VALID_MS = 3_650 * DAY_MS;
const LOCAL_NAMES = ['localhost', '127.0.0.1', '::1'];
const HOST_NAME = /^(\*\.)?[\w-]+(\.[\w-]+)*$/;

/** The paths of a server's certificate and key, and of the authority that clients must trust. */
export interface CertificateFiles {
  readonly certificate: string;
  readonly key: string;
  readonly authority: string;
}

/**
 * Writes `ca.pem`, `ca.key`, `tls.pem` and `tls.key` into an existing folder, as far as they are missing. If the certificate lacks one of
 * `hosts`, the same authority issues one for them. It is always valid for localhost, too. Rejects if a host is no name or address.
 */
export async function ensureCertificate(folder: string, hosts: readonly string[]): Promise<CertificateFiles> {
  const wrong = hosts.find((host) => isIP(host) === 0 && !HOST_NAME.test(host));
  if (wrong !== undefined) throw new Error(`Expected a host name or an IP address, but got '${wrong}': leave out the scheme and the port`);
  const files = { certificate: join(folder, 'tls.pem'), key: join(folder, 'tls.key'), authority: join(folder, 'ca.pem') };
  const names = [...new Set([...LOCAL_NAMES, ...hosts])];
  if (existsSync(files.certificate) && hasNames(files.certificate, names)) return files;
  const [authorityKeys, keys] = [await ensureKeys(join(folder, 'ca.key')), await ensureKeys(files.key)];
  if (!existsSync(files.authority)) write(files.authority, (await createAuthority(authorityKeys)).toString('pem'));
  const authority = new x509.X509Certificate(readFileSync(files.authority, 'utf8'));
  const certificate = await x509.X509CertificateGenerator.create({
    subject: 'CN=millrace',
    issuer: authority.subject,
    notBefore: authority.notBefore,
    notAfter: authority.notAfter,
    publicKey: keys.publicKey,
    signingKey: authorityKeys.privateKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension(names.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }))),
      await x509.AuthorityKeyIdentifierExtension.create(authorityKeys.publicKey),
    ],
  });
  write(files.certificate, certificate.toString('pem'));
  return files;
}

function hasNames(path: string, names: readonly string[]): boolean {
  const certificate = new StoredCertificate(readFileSync(path));
  return names.every((name) => (isIP(name) === 0 ? certificate.checkHost(name) : certificate.checkIP(name)) !== undefined);
}

async function createAuthority(keys: webcrypto.CryptoKeyPair): Promise<x509.X509Certificate> {
  const identifier = await x509.SubjectKeyIdentifierExtension.create(keys.publicKey);
  return await x509.X509CertificateGenerator.createSelfSigned({
    // A client that trusts two installations tells their authorities apart by name.
    name: `CN=Millrace ${identifier.keyId.slice(0, 8)}`,
    // The clock of a client may be behind.
    notBefore: new Date(Date.now() - DAY_MS),
    notAfter: new Date(Date.now() + VALID_MS),
    keys,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      identifier,
    ],
  });
}

async function ensureKeys(path: string): Promise<webcrypto.CryptoKeyPair> {
  if (!existsSync(path)) {
    const { privateKey } = await crypto.subtle.generateKey(ALGORITHM, true, ['sign']);
    write(path, x509.PemConverter.encode(await crypto.subtle.exportKey('pkcs8', privateKey), 'PRIVATE KEY'));
  }
  const key = createPrivateKey(readFileSync(path));
  return {
    privateKey: key.toCryptoKey(ALGORITHM, false, ['sign']),
    publicKey: createPublicKey(key).toCryptoKey(ALGORITHM, true, ['verify']),
  };
}

/** After a crash, a file is whole or missing. */
function write(path: string, pem: string): void {
  writeFileSync(`${path}.part`, `${pem}\n`, { mode: 0o600, flush: true });
  renameSync(`${path}.part`, path);
}
