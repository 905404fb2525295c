/** The manual's examples work as printed. Only addresses and data directories are replaced. */
import { randomInt } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { launch, stopLaunchers } from '../launcher.ts';
import { pageOptionsFor } from './launched-options.ts';
import { runPage, type PageOptions } from './run-page.ts';

const PAGE_TIMEOUT_MS = 600_000;

describe('on a system that the launcher started', () => {
  let options: PageOptions;

  beforeAll(async () => {
    options = pageOptionsFor(await launch());
  }, PAGE_TIMEOUT_MS);
  afterAll(stopLaunchers);

  // getting-started.md is last because it kills a broker.
  test.each([
    ['guides/agent.md', 1],
    ['guides/live-updates.md', 0],
    ['guides/configuration.md', 5],
    ['guides/saved-dashboards.md', 0],
    ['guides/alerts.md', 0],
    ['guides/import-and-export.md', 1],
    ['operations/backup-and-restore.md', 0],
    ['operations/retention.md', 0],
    ['guides/scraping.md', 1],
    ['getting-started.md', 3],
  ])(
    'the examples of %s succeed and print the documented output',
    async (page, outputs) => {
      expect(await runPage(page, options)).toBeGreaterThanOrEqual(outputs);
    },
    PAGE_TIMEOUT_MS,
  );
});

test(
  'security/setup.md starts a cluster with TLS and tokens, to which an agent reports',
  async () => {
    // Each machine of the page gets a loopback address of its own, so the default ports are free.
    const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}.`;
    const localise: PageOptions['localise'] = (text, directory) =>
      text
        .replaceAll('10.0.0.', network)
        .replaceAll('/var/lib/ringwatch', directory)
        .replaceAll('ringwatch agent ', 'ringwatch agent --http-port 0 ');
    expect(await runPage('security/setup.md', { localise })).toBe(1);
  },
  PAGE_TIMEOUT_MS,
);
