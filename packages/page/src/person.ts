/** The person who uses the page. The broker keeps the name with every command. */
import { signal } from '@preact/signals';

const NAME = 'millrace-name';

/** Name of a person who has not said it. */
export const UNKNOWN = 'anonymous';

export const DEFAULT_TENANT = '<default>';

interface Person {
  readonly name: string;
  /** The name comes from authentication, such as that of a reverse proxy, so it cannot be changed here. */
  readonly isFixed: boolean;
  /** They have signed in with OpenID Connect. */
  readonly canSignOut?: boolean;
  readonly groups?: readonly string[];
  /** The tenants that their rules name, or the default one if they may see all. */
  readonly tenantIds: readonly string[];
}

export const person = signal<Person>({ name: localStorage.getItem(NAME) ?? '', isFixed: false, tenantIds: [DEFAULT_TENANT] });

/** The broker has stopped accepting the session of this browser. */
export const isSignedOut = signal(false);

/** Asks the broker who is authenticated. If nobody is, the name that the user has typed stays. */
export async function findPerson(): Promise<void> {
  const response = await fetch('/v2/authentication/me').catch(() => undefined);
  if (response?.ok !== true) return;
  const { username, tenants, groups, canLogout } = (await response.json()) as {
    readonly username: string;
    readonly groups: readonly string[];
    readonly canLogout: boolean;
    readonly tenants: readonly { tenantId: string }[];
  };
  const tenantIds = tenants.length === 0 ? [DEFAULT_TENANT] : tenants.map(({ tenantId }) => tenantId);
  if (username !== UNKNOWN) person.value = { name: username, isFixed: true, canSignOut: canLogout, groups, tenantIds };
}

export function setName(name: string): void {
  localStorage.setItem(NAME, name);
  person.value = { ...person.value, name, isFixed: false };
}

/** The HTTP header that names the person. An authenticated person needs none. */
export function personHeader(): Readonly<Record<string, string>> {
  const { name, isFixed } = person.value;
  return isFixed ? {} : { 'millrace-actor': encodeURIComponent(name || UNKNOWN) };
}
