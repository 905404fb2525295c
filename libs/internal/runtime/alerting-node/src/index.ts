export { ConfiguredRules } from './configured-rules.ts';
export { LeaderClient } from './leader-client.ts';
export { PeerQueries, type RunQueryRequest } from './peer-queries.ts';
export { RuleListing } from './rule-listing.ts';
export { ruleWriteOf } from './rule-write.ts';
export { ClusterTests, connectPeerTests } from './cluster-tests.ts';
export { GatewayTests } from './gateway-tests.ts';
export { SilenceBackup } from './silence-backup.ts';
