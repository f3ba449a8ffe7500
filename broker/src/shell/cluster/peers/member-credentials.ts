/** The secret and the certificates with which a member proves that it belongs to the cluster. Both are reloaded. */
import { readFileSync } from 'node:fs';
import { blocksOf, type CertificateFiles, pathsOf, readCertificateFiles } from '../../platform/certificate-files.ts';
import { refuseReference } from '../../platform/expansion.ts';
import type { Logger } from '../../platform/logger.ts';
import { ReloadedFiles } from '../../platform/reloaded-files.ts';
import type { Cancel, Timers } from '../../platform/timers.ts';
import type { ConnectedPeers, PeersOptions } from './connected-peers.ts';
import { SECRETS_MAX, secretsIn } from './secret-proof.ts';

/** Shortest secret of a cluster, in characters. Whoever receives a proof can try short ones. */
const SECRET_CHARACTERS_MIN = 32;
/**
 * Connections that were accepted with a secret or an authority that has been withdrawn end after this time, in
 * milliseconds. Until then the new files can reach all members: Kubernetes alone takes up to two minutes.
 */
export const WITHDRAWN_GRACE_MS = 10 * 60_000;

/** Paths of the files. The names are those of `Config`. */
type Files = Readonly<Record<'clusterSecretFile' | 'internalTlsCertificate' | 'internalTlsKey' | 'internalTlsCa', string | undefined>>;

export class MemberCredentials {
  /** The text of the secret file. Undefined if the cluster has no secret. */
  readonly secret: ReloadedFiles<string> | undefined;
  /** Undefined if the members do not use TLS. */
  readonly certificates: ReloadedFiles<CertificateFiles> | undefined;
  readonly #timers: Timers;
  readonly #graces = new Set<Cancel>();

  /** Throws when the files cannot be used. */
  constructor(files: Files, timers: Timers, log: Logger) {
    const { clusterSecretFile: file, internalTlsCertificate: certificate, internalTlsKey: key, internalTlsCa: authority } = files;
    this.#timers = timers;
    if (file !== undefined)
      this.secret = new ReloadedFiles({ subject: 'the cluster secret', files: [file], load: () => readSecret(file), timers, log });
    if (certificate === undefined || key === undefined || authority === undefined) return;
    const paths = { certificate, key, authority };
    const load = (): CertificateFiles => readCertificateFiles(paths);
    try {
      this.certificates = new ReloadedFiles({ subject: 'the certificate between brokers', files: pathsOf(paths), load, timers, log });
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** What new connections use. */
  get current(): Pick<PeersOptions, 'secret' | 'credentials'> {
    return { secret: this.secret?.value, credentials: this.certificates && credentialsOf(this.certificates.value) };
  }

  /** Gives each new version to the connections of a member. */
  renewIn(peers: Pick<ConnectedPeers, 'renew'>): void {
    const renew = (changed: Parameters<ConnectedPeers['renew']>[0], before: readonly string[], after: readonly string[]): void => {
      const endOld = peers.renew(changed);
      if (before.every((trusted) => after.includes(trusted))) return;
      const cancel = this.#timers.schedule(WITHDRAWN_GRACE_MS, () => {
        this.#graces.delete(cancel);
        endOld();
      });
      this.#graces.add(cancel);
    };
    this.secret?.onChange((secret, before) => renew({ secret }, secretsIn(before), secretsIn(secret)));
    this.certificates?.onChange((files, before) =>
      renew({ credentials: credentialsOf(files) }, blocksOf(before.pem.ca ?? ''), blocksOf(files.pem.ca ?? '')),
    );
  }

  close(): void {
    this.secret?.close();
    this.certificates?.close();
    for (const cancel of this.#graces) cancel();
  }
}

function credentialsOf({ pem }: CertificateFiles): PeersOptions['credentials'] {
  return { certificate: pem.cert, key: pem.key, authority: pem.ca ?? '' };
}

function readSecret(file: string): string {
  const text = readFileSync(file, 'utf8');
  const secrets = secretsIn(text);
  for (const secret of secrets) refuseReference(secret, file);
  const short = secrets.find((secret) => secret.length < SECRET_CHARACTERS_MIN);
  if (short !== undefined)
    throw new Error(
      `${secrets.length === 1 ? 'the' : 'a'} secret in ${file} has ${short.length} characters: write at least ${SECRET_CHARACTERS_MIN} random ones, for example with \`openssl rand -hex 32\``,
    );
  if (secrets.length > SECRETS_MAX)
    throw new Error(
      `${file} has ${secrets.length} secrets, separated by empty lines: remove those that are replaced, ${SECRETS_MAX} is the limit`,
    );
  return text;
}
