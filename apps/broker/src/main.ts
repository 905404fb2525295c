import { governHeaps, preferSpeed, readConfigFile, runService, startProcess } from '@ringwatch/service';
import { brokerConfig } from './config.ts';
import { startBroker } from './start-broker.ts';

preferSpeed();
const file = await readConfigFile(brokerConfig);
const service = startProcess({ name: 'broker', schema: brokerConfig, file });
await runService(service, () => startBroker(service));
service.lifecycle.on('close', 'heap governor', governHeaps());
