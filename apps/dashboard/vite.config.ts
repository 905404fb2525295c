import { defaultClientConditions, defineConfig, type Plugin } from 'vite';
import { initialJsGate } from './initial-js-gate.ts';
import { precompress } from './precompress.ts';

/** Size limit for the gzipped JavaScript that a browser must load before the first paint. */
const INITIAL_JS_BYTES_MAX = 100 * 1024;

/** Vite adds debug data unless NODE_ENV is `production`. A bundle must not depend on the caller's shell. */
const productionBuild: Plugin = {
  name: 'production-build',
  apply: 'build',
  config: () => void (process.env['NODE_ENV'] = 'production'),
};

export default defineConfig({
  base: './', // Relative URLs work under any path prefix of a reverse proxy.
  resolve: { conditions: ['@ringwatch/source', ...defaultClientConditions] },
  // Without this, JSX compiles to calls of React's runtime, and Preact silently renders nothing.
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  build: {
    outDir: 'bundle',
    emptyOutDir: true,
    target: 'es2022',
    assetsInlineLimit: 0, // The page's Content Security Policy does not allow inlined data: URLs.
    modulePreload: { polyfill: false },
    // One chunk compresses better than a chunk for each group of modules that the lazy views share.
    rolldownOptions: { output: { codeSplitting: { groups: [{ name: 'initial', tags: ['$initial'] }] } } },
  },
  server: {
    proxy: {
      '/api': 'http://127.0.0.1:7301',
      '/prometheus': 'http://127.0.0.1:7301',
      '/live': { target: 'ws://127.0.0.1:7301', ws: true },
    },
  },
  plugins: [productionBuild, initialJsGate(INITIAL_JS_BYTES_MAX), precompress],
});
