/**
 * Adds the gRPC services of a proxy, which gives several clusters one address. They are the services that a broker has for clients, with a
 * context that routes to the clusters. Methods that concern a single cluster are refused.
 */

import { notInProxy } from '../../gateway/proxy/own-address.ts';
import type { ProxyContext } from '../../gateway/proxy/proxy-context.ts';
import { addClientServices } from '../server/services.ts';
import type { ServiceHost } from '../wire/calls.ts';

/** `restAddress` returns `host:port` of the proxy's REST API. */
export function addProxyServices(server: ServiceHost, context: ProxyContext, restAddress: () => string): void {
  addClientServices(server, context, { restAddress, refusalOf: (method) => notInProxy(method, context.clusters) });
}
