/** Exports for ringwatch's own packages. They carry no compatibility promise. */
export { BATCH_CONCURRENCY, BATCH_QUERIES_MAX, checkBatchSize, runBatch, type Sized } from './run-batch.ts';
export { SelfReportClient } from './self-report-client.ts';
export { SampleClient, type PushedSamples } from './sample-client.ts';
export { AlertClient } from './alert-client.ts';
export { KnownBrokers } from './known-brokers.ts';
export { TargetClient } from './target-client.ts';
export { isTransportError, NO_CONNECTION, REASON_METADATA } from './grpc-fault.ts';
export { peerStream } from './peer-stream.ts';
export { planBrokerDiscovery } from './broker-discovery.ts';
export { watchReceiverTests } from './receiver-test-watch.ts';
export { classifyRefusal } from './refusal-kind.ts';
