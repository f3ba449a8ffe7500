/** `npm run generate -- compatibility` writes docs/compatibility.md from the tables of the broker. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setUp } from '../build/set-up.mjs';
import { root } from '../support/run.mjs';

await setUp();
const { compatibilityPage } = await import('../../test/repository/compatibility/page.ts');
writeFileSync(join(root, 'docs', 'compatibility.md'), compatibilityPage());
