import { preferSpeed, runService, startProcess } from '@ringwatch/service';
import { governHeaps, readConfigFile } from '@ringwatch/service/internal';
import { brokerConfig } from './config.ts';
import { startBroker } from './start-broker.ts';

preferSpeed();
const file = await readConfigFile(brokerConfig);
const service = startProcess({ name: 'broker', schema: brokerConfig, file });
await runService(service, () => startBroker(service));
service.lifecycle.on('close', 'heap governor', governHeaps());
