export { ConfigStoreModule, type ConfigStoreModuleAsyncOptions } from './config-store-module.ts';
