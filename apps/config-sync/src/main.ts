import { preferMemory, readConfigFile, runService, startProcess } from '@ringwatch/service';
import { trustMachineCas } from '@ringwatch/tls';
import { configSyncConfig } from './config.ts';
import { startConfigSync } from './start-config-sync.ts';

// config-sync handles few requests, so low memory use matters more than speed.
preferMemory();
trustMachineCas();
const file = await readConfigFile(configSyncConfig);
const service = startProcess({ name: 'config-sync', schema: configSyncConfig, file });
await runService(service, () => startConfigSync(service));
