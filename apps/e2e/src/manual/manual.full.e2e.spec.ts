/** The manual's examples work as printed. Only addresses and data directories are replaced. */
import { randomInt } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { launch, stopLaunchers } from '../launcher.ts';
import { runPage, type PageOptions } from './run-page.ts';

const PAGE_TIMEOUT_MS = 600_000;

describe('on a system that the launcher started', () => {
  let options: PageOptions;

  beforeAll(async () => {
    const system = await launch();
    const printed = (pattern: RegExp): string => pattern.exec(system.output())?.[1] ?? '';
    const addresses: Readonly<Record<string, string>> = {
      7101: new URL(system.broker).host,
      7102: printed(/broker .* gRPC (\S+)/),
      7201: new URL(system.configSync).host,
      7301: new URL(system.url).host,
    };
    options = {
      localise: (text) =>
        text
          .replaceAll(' /backups/', ' ./')
          .replaceAll(
            /127\.0\.0\.1:(\d+)/g,
            (_, port: string) => addresses[port] ?? `unmapped-port:${port}x`,
          ),
      env: {
        RINGWATCH_BROKER: system.broker,
        RINGWATCH_GATEWAY: system.url,
        PID: printed(/broker-2 .* process (\d+)/),
      },
    };
  }, PAGE_TIMEOUT_MS);
  afterAll(stopLaunchers);

  // getting-started.md is last because it kills a broker.
  test.each([
    ['guides/sending-data.md', 3],
    ['guides/queries.md', 4],
    ['guides/batches-and-streams.md', 2],
    ['guides/promql.md', 1],
    ['guides/agent.md', 1],
    ['guides/live-updates.md', 0],
    ['guides/configuration.md', 5],
    ['guides/alerts.md', 0],
    ['operations/backup-and-restore.md', 0],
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
