/** Starts the page. */
import { render } from 'preact';
import { address } from './address.ts';
import { follow } from './connection.ts';
import { Frame } from './frame.tsx';
import { findPermissions } from './permissions.ts';
import { findPerson } from './person.ts';
import { findTenants } from './tenants.ts';
import '@fontsource-variable/inter/wght.css';
import './style.css';
import './causes.css';

if (address.value.path[0] === 'inbox') void import('./inbox/frame.tsx').then(({ InboxFrame }) => render(<InboxFrame />, document.body));
else {
  render(<Frame />, document.body);
  // These come after the queries of the first view, because a browser opens only six connections to a server.
  follow();
  void findTenants();
}
void findPerson();
void findPermissions();
