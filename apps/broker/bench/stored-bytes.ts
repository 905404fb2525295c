/** The disk space that a server needs for the samples that `fill` sends to its URL, with its index. */
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { startVictoriaMetrics } from '../../../tools/services/index.mjs';
import { startBrokerForRemoteWrite } from './servers.ts';

type Fill = (url: string) => Promise<void>;

const MERGED_WITHIN_MS = 10_000;

/** Measures the embedded store after a shutdown, which flushes the log. */
export async function brokerBytes(fill: Fill): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), 'ringwatch-stored-'));
  const broker = await startBrokerForRemoteWrite(['--data-dir', folder, '--drain-ms', '60000']);
  try {
    await fill(broker.url);
    await broker.shutDown();
    return Number.parseInt(execFileSync('du', ['-sB1', join(folder, 'store')], { encoding: 'utf8' }), 10);
  } finally {
    await broker.stop();
    await rm(folder, { recursive: true });
  }
}

/** Reads the size that VictoriaMetrics reports after a forced flush and merge. */
export async function victoriaMetricsBytes(fill: Fill): Promise<number> {
  const server = await startVictoriaMetrics();
  if (server.reason !== undefined) throw new Error(server.reason);
  try {
    await fill(server.url);
    for (const step of ['force_flush', 'force_merge']) {
      await fetch(`${server.url}/internal/${step}`);
      await delay(MERGED_WITHIN_MS);
    }
    const metrics = await (await fetch(`${server.url}/metrics`)).text();
    const sizes = metrics.matchAll(/^vm_data_size_bytes\{type="(?:storage|indexdb)\/\w+"} (\S+)/gm);
    return [...sizes].reduce((sum, [, bytes]) => sum + Number(bytes), 0);
  } finally {
    await server.stop();
  }
}
