export { deploy, type DeployResult } from './deploy.ts';
export { readInventory } from './inventory/read-inventory.ts';
export type { Inventory } from './inventory/inventory.ts';
export { APP_FLAGS } from './gen/app-flags.ts';
