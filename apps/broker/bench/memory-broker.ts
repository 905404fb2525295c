/**
 * A broker reduced to the acknowledgement path: validate, route, append and apply. Its in-memory store keeps
 * only the last write.
 *
 * ingest.ts bundles it and starts it with the log directory as its argument.
 */
import { ControlState, Bootstrapper, type InitialCluster } from '@ringwatch/cluster';
import {
  createRouting,
  openRaft,
  PartitionHost,
  PeerChannels,
  Peers,
  toIngestPartitions,
} from '@ringwatch/cluster-node';
import { ConfigReader } from '@ringwatch/config-store';
import { IngestServiceService } from '@ringwatch/contracts';
import { ChannelCredentials, Server, ServerCredentials } from '@grpc/grpc-js';
import { createIngest, unrestrictedReporter } from '@ringwatch/ingest';
import { silentLogger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import type { Report } from '@ringwatch/metrics';
import { FakeTarget, makeLocal } from '@ringwatch/replica/fake';
import { widenWindows } from '@ringwatch/service';
import { servePushStream } from '../src/ingest/push-stream.ts';
import { SettingsHolder } from '../src/settings.ts';

const MIB = 1024 * 1024;
const WORKER = new URL('../raft-worker.js', import.meta.url);
const QUOTAS = { newHostsPerHourMax: 100_000, newSchemasPerHostHourMax: 60 };

let written: readonly Report[] = [];
const target = makeLocal(new FakeTarget());
target.writeBytes = MIB;
target.write = async (reports) => {
  written = reports;
  return written.map(() => 'written');
};
const addresses = { cluster: '', raft: '', grpc: '', http: '' };
const member = { id: 'bench', addresses, zone: '', weight: 1, version: 1 };
const founding = new Bootstrapper(member, { expect: 1, partitions: 16 }).heard(new Map()) as InitialCluster;
const raft = await openRaft({
  nodeId: 1,
  clusterId: founding.clusterId,
  dataDir: process.argv[2] as string,
  logBytesMax: 1024 * MIB,
  workerUrl: WORKER,
  onBroken: (fault) => {
    throw fault;
  },
});
const control = ControlState.founded(founding);
const noPeers = {
  clock: systemClock,
  addressOf: () => undefined,
  credentials: ChannelCredentials.createInsecure(),
};
const channels = new PeerChannels(noPeers.credentials);
const routing = { ...noPeers, peers: new Peers(noPeers), channels, state: () => control };
const host = await PartitionHost.open({
  raft,
  founding,
  nodeId: 1,
  self: founding.members[0]?.id ?? '',
  logBytesMax: 1024 * MIB,
  cacheBytesMax: 256 * MIB,
  retainedMs: 15 * 60_000,
  hostRetentionMs: 15 * 86_400_000,
  state: () => control,
  target: () => target,
  settings: () => QUOTAS,
  clock: systemClock,
  logger: silentLogger,
});
const { writes } = createRouting(host.partitions, { routing, nodeId: 1, clock: systemClock });
const partitions = toIngestPartitions(host, writes);
const settings = new SettingsHolder(new ConfigReader({}), false);
const onResult = (): void => undefined;
const { ingest } = createIngest({ partitions, settings, clock: systemClock, onResult, brokers: () => 1 });
const reporter = unrestrictedReporter('bench');
const server = new Server();
server.addService(IngestServiceService, {
  push: (call: Parameters<typeof servePushStream>[0]) =>
    void servePushStream(call, (batch) => ingest.storeBatch(batch, reporter), new AbortController().signal),
  upload: () => undefined,
});
server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_error, port) => {
  widenWindows(server);
  console.log(JSON.stringify({ msg: 'listening', grpc: `127.0.0.1:${port}` }));
});
