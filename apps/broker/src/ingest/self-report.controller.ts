import { addAbortListener } from 'node:events';
import { Controller } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js';
import type { Batch, BatchAck } from '@ringwatch/contracts';
import { SystemIngest } from '@ringwatch/ingest';
import { Fault } from '@ringwatch/kernel';
import { Lifecycle } from '@ringwatch/service';
import { memberIn } from '@ringwatch/tls';

/** Accepts the self-reports of gateways and config-sync. */
@Controller()
export class SelfReportController {
  constructor(
    private readonly ingest: SystemIngest,
    private readonly lifecycle: Lifecycle,
  ) {}

  /** Only a member gets here. Without TLS, it has no name, and may report for any process. */
  @GrpcMethod('SelfReportService', 'Store')
  store(batch: Batch, _metadata: Metadata, call: ServerUnaryCall<Batch, BatchAck>): Promise<BatchAck> {
    const caller = memberIn(call.getAuthContext().sslPeerCertificate?.subjectaltname);
    const { signal } = this.lifecycle;
    // A self-report that waits for a quorum must not delay the shutdown.
    return new Promise((resolve, reject) => {
      const stop = (): void =>
        reject(new Fault('unavailable', 'this broker is stopping', { reason: 'draining' }));
      if (signal.aborted) return stop();
      const listener = addAbortListener(signal, stop);
      void this.ingest
        .storeBatch(batch, caller)
        .then(resolve, reject)
        .finally(() => listener[Symbol.dispose]());
    });
  }
}
