export { describeLocalBroker, probeProcess } from './local-process.ts';
export { findRefusal, isOwnedBy, type Claimant, type Occupancy } from './owner-record.ts';
export { OwnerStore } from './owner-store.ts';
