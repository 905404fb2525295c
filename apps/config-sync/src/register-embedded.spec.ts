import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ConfigSyncFinder } from '@ringwatch/config-store/internal';
import { createLogger, Lifecycle, Metrics, Readiness } from '@ringwatch/service';
import { expect, onTestFinished, test } from 'vitest';
import { configSyncConfig } from './config.ts';
import { startConfigSync } from './start-config-sync.ts';

test('the embedded store lists the latest ports of config-sync, and a finder remembers them', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'ringwatch-register-embedded-'));
  onTestFinished(() => rm(dataDir, { recursive: true }));
  const config = configSyncConfig.parse({ httpPort: 0, grpcPort: 0, dataDir });
  const logger = createLogger({ name: 'spec', level: 'silent' });
  for (let start = 0; start < 2; start++) {
    const readiness = new Readiness();
    const lifecycle = new Lifecycle({ logger, readiness, exit: () => undefined });
    const service = { name: 'config-sync', config, logger, readiness, lifecycle };
    const { http, grpc } = await startConfigSync({ ...service, metrics: new Metrics('config-sync') });
    const finder = new ConfigSyncFinder({ url: http });
    try {
      expect(await finder.find()).toEqual([{ url: http, grpc }]);
      // Consul does this to the services of a server that has vanished.
      const services = (await (await fetch(`${http}/v1/agent/services`)).json()) as object;
      for (const id of start === 0 ? [] : Object.keys(services))
        await fetch(`${http}/v1/agent/service/deregister/${encodeURIComponent(id)}`, { method: 'PUT' });
      expect(await finder.find()).toHaveLength(1 - start);
      expect(await finder.grpcAddresses(undefined)).toEqual([grpc]);
    } finally {
      await finder.close();
      await lifecycle.shutdown('the test is over');
    }
  }
}, 60_000);
