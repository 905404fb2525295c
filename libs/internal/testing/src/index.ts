export { ChildApp, stopAll, type ChildAppOptions } from './child-app.ts';
export { certify, closeMembers, memberOf, newAuthority } from '@ringwatch/tls/internal';
export {
  SimulatedCrash,
  SimulatedLogDisk,
  type SimulatedLogDiskOptions,
} from '@ringwatch/raft-node/internal';
export {
  checkLinearizability,
  describeResult,
  type CheckOptions,
  type CheckResult,
} from './linearizability/check-linearizability.ts';
export { History, type Operation, type PendingOperation } from './linearizability/history.ts';
export { type Model } from './linearizability/model.ts';
export { keyValueModel, type KeyValueState } from './linearizability/key-value-model.ts';
export type { KeyValueInput, KeyValueOutput } from './linearizability/key-value-operation.ts';
export {
  casRegister,
  type RegisterInput,
  type RegisterOutput,
  type RegisterValue,
} from './linearizability/cas-register.ts';
export { encodeCommand, KeyValueMachine, type KeyValueCommand } from './raft-simulation/key-value-machine.ts';
export {
  simulateRaft,
  type SimulationCounters,
  type SimulationOptions,
  type SimulationResult,
} from './raft-simulation/simulate-raft.ts';
