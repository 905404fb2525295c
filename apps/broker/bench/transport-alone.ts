/** A baseline for ingest.ts: a gRPC server that acknowledges each batch and does nothing else. */
import { Server, ServerCredentials, type ServerDuplexStream } from '@grpc/grpc-js';
import { IngestServiceService, type Batch, type BatchAck } from '@ringwatch/contracts';
import { widenWindows } from '@ringwatch/service';
import { REPORTS_PER_REQUEST } from './samples.ts';

function push(call: ServerDuplexStream<Batch, BatchAck>): void {
  call.on('data', ({ sequence }: Batch) => {
    call.write({ sequence, accepted: REPORTS_PER_REQUEST, duplicates: 0, late: 0, faults: [], applied: [] });
  });
  call.on('end', () => call.end());
  call.on('error', () => undefined);
}

const server = new Server();
server.addService(IngestServiceService, { push, upload: () => undefined });
server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_error, port) => {
  widenWindows(server);
  console.log(JSON.stringify({ msg: 'listening', grpc: `127.0.0.1:${port}` }));
});
