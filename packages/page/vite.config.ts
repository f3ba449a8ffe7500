/** Bundles the page into the folder of the broker's package that the REST server sends files from. */
import { join } from 'node:path';
import { defineConfig, type Plugin } from 'vite';

/** What uPlot makes when it is loaded, and what does the same when it is used. */
const EAGER_FORMATS = [
  ["new Intl.NumberFormat(domEnv ? nav.language : 'en-US')", '{ format: (value) => value.toLocaleString() }'],
  // Without it, a date of the local zone is converted like any other.
  ['new Intl.DateTimeFormat().resolvedOptions().timeZone;', 'undefined;'],
] as const;

/** The first formats cost a browser 25 ms, and the charts write their own labels. */
const withoutEagerFormats: Plugin = {
  name: 'without-eager-formats',
  transform: {
    filter: { id: /uPlot\.esm\.js$/ },
    handler: (code) =>
      EAGER_FORMATS.reduce((text, [eager, lazy]) => {
        if (!text.includes(eager)) throw new Error(`Expected uPlot to contain ${eager}: adapt EAGER_FORMATS to its version`);
        return text.replace(eager, lazy);
      }, code),
  },
};

/** form-js has no setting for the FEEL engine of its templates, so its imports of feelin get our `evaluate` and `unaryTest`. */
const FORM_FEEL = '\0form-feel';
const withBrokerFeel: Plugin = {
  name: 'with-broker-feel',
  enforce: 'pre',
  resolveId: (id, importer) => (id === '@bpmn-io/feelin' && importer !== FORM_FEEL ? FORM_FEEL : undefined),
  load: (id) =>
    id === FORM_FEEL
      ? `export { parseExpression, parseUnaryTests } from '@bpmn-io/feelin';
         export { evaluate, unaryTest } from ${JSON.stringify(join(import.meta.dirname, 'src/parts/form-feel.ts'))};`
      : undefined,
};

export default defineConfig({
  root: import.meta.dirname,
  plugins: [withoutEagerFormats, withBrokerFeel],
  // The builder's own bundle is written after this one.
  resolve: { alias: { '@millrace/bpmn/layout': join(import.meta.dirname, '../bpmn/src/layout.ts') } },
  build: {
    outDir: '../../broker/page',
    emptyOutDir: true,
    // The licences of bundled packages ask that their texts go with them.
    license: { fileName: 'licenses.txt' },
    // Nothing is loaded as data, because the content security policy allows that for pictures only.
    assetsInlineLimit: 0,
    // The viewer of diagrams is one file of its own and loaded when a view has a diagram, kB.
    chunkSizeWarningLimit: 740,
  },
});
