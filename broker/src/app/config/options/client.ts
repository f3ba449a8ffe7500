/** Options for the connections of clients: transport, encryption, access and tenants. */
import { EVERYBODY, GENERATED } from '../../../shell/api/access/permissions.ts';
import { list, type OptionTable, oneOf, text } from '../config-option.ts';

export const clientOptions = {
  transport: {
    flag: 'transport',
    argument: 'NAME',
    defaultValue: 'millrace',
    description: 'HTTP/2 implementation of the gateway',
    ...oneOf(['millrace', 'grpc-js']),
  },
  tlsCertificate: {
    flag: 'tls-certificate',
    argument: 'FILE',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'encrypts the gateway: its certificate (PEM), with any intermediate CAs',
    ...text,
  },
  tlsKey: {
    flag: 'tls-key',
    argument: 'FILE',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'its private key (PEM)',
    ...text,
  },
  tlsClientCa: {
    flag: 'tls-client-ca',
    argument: 'FILE',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'clients need a certificate from one of these CAs (PEM)',
    ...text,
  },
  managementTls: {
    flag: 'management-tls',
    argument: 'on|off',
    defaultValue: 'off',
    description: 'on: the management port is encrypted with the same certificate',
    ...oneOf(['on', 'off']),
  },
  tlsProxy: {
    flag: 'tls-proxy',
    argument: 'on|off',
    defaultValue: 'off',
    description: 'on: a proxy in front ends TLS, so credentials may arrive without it',
    ...oneOf(['on', 'off']),
  },
  access: {
    flag: 'access',
    argument: 'FILE',
    defaultValue: undefined,
    defaultText: 'everybody on this machine',
    description: `authentication and authorization rules (YAML); ${GENERATED}: random passwords; ${EVERYBODY}: none`,
    ...text,
  },
  allowedHosts: {
    flag: 'allowed-hosts',
    argument: 'NAMES',
    defaultValue: undefined,
    defaultText: 'none',
    description: 'further host names by which browsers may call the HTTP ports',
    ...list(/^[\w.-]+$/, 'host names without ports, separated by commas'),
  },
  multiTenancy: {
    flag: 'multi-tenancy',
    argument: 'on|off',
    defaultValue: 'off',
    description: 'on: requests can name a tenant; each has its own processes and jobs',
    ...oneOf(['on', 'off']),
  },
} satisfies Partial<OptionTable>;
