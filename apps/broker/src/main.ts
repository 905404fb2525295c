import { governHeaps, preferSpeed, readConfigFile, runService, startProcess } from '@ringwatch/service';
import { trustMachineCas } from '@ringwatch/tls';
import { brokerConfig } from './config.ts';
import { startBroker } from './start-broker.ts';

preferSpeed();
trustMachineCas();
const file = await readConfigFile(brokerConfig);
const service = startProcess({ name: 'broker', schema: brokerConfig, file });
await runService(service, () => startBroker(service));
service.lifecycle.on('close', 'heap governor', governHeaps());
