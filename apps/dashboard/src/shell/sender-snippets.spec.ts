import { expect, test } from 'vitest';
import guide from '../../../../docs/guides/prometheus.md?raw';
import { openTelemetrySnippet, prometheusSnippet, vmagentSnippet } from './sender-snippets.ts';

test.each([prometheusSnippet, vmagentSnippet, openTelemetrySnippet])(
  'the empty page shows a snippet of the guide, which runs with the real sender: %o',
  (snippetOf) => {
    expect(guide).toContain(`\n${snippetOf('http://127.0.0.1:7101')}\n\`\`\``);
  },
);
