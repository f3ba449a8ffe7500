/** Reads the address of a gateway. */
import { invalidArgument } from '../errors/errors.ts';

export interface GatewayAddress {
  /** host:port; the host of an IPv6 address is in brackets. */
  readonly target: string;
  /** Whether the scheme asks for TLS; undefined without a scheme. */
  readonly secure: boolean | undefined;
}

/** Port of a gateway when the address has none. */
export const GATEWAY_PORT = 26500;

/** Schemes, and whether they mean TLS. */
const SCHEMES: Readonly<Record<string, boolean>> = { grpc: false, http: false, grpcs: true, https: true };

/**
 * Reads 'host', 'host:port' or '[::1]:port', with or without a scheme: 'grpc://' and 'http://' for
 * plain text, 'grpcs://' and 'https://' for TLS. The default port is 26500. Throws MillraceError
 * INVALID_ARGUMENT for everything else.
 */
export function parseAddress(text: string): GatewayAddress {
  const [, onlyPort] = /^(?:[a-z]+:\/\/)?:?(\d{1,5})$/.exec(text.trim()) ?? [];
  if (onlyPort !== undefined)
    throw invalidArgument(`Expected a gateway address with a host, such as 127.0.0.1:${onlyPort}, but got only the port ${onlyPort}`);
  const parts = /^(?:([a-z]+):\/\/)?(\[[0-9a-fA-F:.]+\]|[^:/\s[\]]+)(?::(\d{1,5}))?\/?$/.exec(text.trim());
  const scheme = parts?.[1];
  const host = parts?.[2];
  const port = Number(parts?.[3] ?? GATEWAY_PORT);
  const secure = scheme === undefined ? undefined : SCHEMES[scheme];
  if (host === undefined || port < 1 || port > 65_535 || (scheme !== undefined && secure === undefined)) {
    const hint = text.includes(',') ? '. Put several gateways as a list into addresses' : '';
    throw invalidArgument(
      `Expected a gateway address such as 127.0.0.1:26500 or grpcs://host:port, but got ${JSON.stringify(text)}${hint}`,
    );
  }
  return { target: `${host}:${port}`, secure };
}
