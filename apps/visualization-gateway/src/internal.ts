/** For `apps/single`, which runs this app in a shared process. */
export { gatewayConfig } from './config.ts';
export { openGateway } from './open-gateway.ts';
