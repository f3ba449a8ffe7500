/** Enforces `channel_binding=require` as libpq does. The driver alone uses channel binding only if the server offers it. */
import Postgres from 'pg';

const BOUND_MECHANISM = 'SCRAM-SHA-256-PLUS';

/** With `enableChannelBinding`, it ends the connection before it sends a password in any other way. */
export class BoundClient extends Postgres.Client {
  constructor(settings?: Postgres.ClientConfig) {
    super(settings);
    if (settings?.enableChannelBinding !== true) return;
    let isBound = false;
    const check = (): void => {
      if (isBound) return;
      const reason = 'channel_binding is require, but the server does not offer it: use TLS and scram-sha-256, or remove channel_binding';
      this.connection.stream.destroy(new Error(reason));
    };
    // The driver adds its own listeners when it connects, so these come first.
    this.connection.on('authenticationSASL', ({ mechanisms }: { readonly mechanisms: readonly string[] }) => {
      isBound = mechanisms.includes(BOUND_MECHANISM);
      check();
    });
    for (const request of ['authenticationCleartextPassword', 'authenticationMD5Password', 'authenticationOk'])
      this.connection.on(request, check);
  }
}
