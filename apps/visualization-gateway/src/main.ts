import { governHeaps, preferSpeed, readConfigFile, runService, startProcess } from '@ringwatch/service';
import { trustMachineCas } from '@ringwatch/tls';
import { gatewayConfig } from './config.ts';
import { openGateway } from './open-gateway.ts';

preferSpeed();
trustMachineCas();
const file = await readConfigFile(gatewayConfig);
const service = startProcess({ name: 'visualization-gateway', schema: gatewayConfig, file });
await runService(service, () => openGateway(service));
service.lifecycle.on('close', 'heap governor', governHeaps());
