export { ChildApp, stopAll } from './child-app.ts';
export { certify, newAuthority } from '@ringwatch/tls/fake';
export { SimulatedLogDisk } from '@ringwatch/raft-node/internal';
export { checkLinearizability, describeResult } from './linearizability/check-linearizability.ts';
export { History, type PendingOperation } from './linearizability/history.ts';
export { keyValueModel } from './linearizability/key-value-model.ts';
export type { KeyValueInput, KeyValueOutput } from './linearizability/key-value-operation.ts';
export { encodeCommand, KeyValueMachine, type KeyValueCommand } from './raft-simulation/key-value-machine.ts';
