import { preferMemory, runService, startProcess } from '@ringwatch/service';
import { configSyncConfig } from './config.ts';
import { startConfigSync } from './start-config-sync.ts';

// config-sync handles few requests, so low memory use matters more than speed.
preferMemory();
const service = startProcess({ name: 'config-sync', schema: configSyncConfig });
await runService(service, () => startConfigSync(service));
