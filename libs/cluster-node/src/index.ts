export { HistoryCopy } from './history/history-copy.ts';

export { HostFinder } from './hosting/host-finder.ts';
export { openRaft } from './hosting/open-raft.ts';
export type { PartitionHistory } from './hosting/partition-history.ts';
export { partOf, Partitions } from './hosting/partitions.ts';

export { numberOf } from './node-id.ts';

export { Peers } from './routing/peers.ts';
