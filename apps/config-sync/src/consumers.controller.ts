import type { IncomingHttpHeaders } from 'node:http';
import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js';
import { Controller, Headers } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { ConfigStore } from '@ringwatch/config-store';
import { consumerSchema, ConsumerTable, type Consumer } from '@ringwatch/config-store/internal';
import type { ReportVersionsRequest } from '@ringwatch/contracts';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import { memberIn } from '@ringwatch/tls';
import { z } from 'zod';

/** Receives the version reports of brokers and gateways over gRPC, and lists their states over HTTP. */
@Controller('api/v1/consumers')
export class ConsumersController {
  constructor(
    private readonly store: ConfigStore,
    private readonly consumers: ConsumerTable,
    private readonly clients: Clients,
  ) {}

  @GrpcMethod('ConsumerService', 'ReportVersions')
  reportVersions(
    request: ReportVersionsRequest,
    _metadata: Metadata,
    call: Pick<ServerUnaryCall<unknown, unknown>, 'getAuthContext'>,
  ): object {
    const { role, name } = memberIn(call.getAuthContext().sslPeerCertificate?.subjectaltname) ?? request;
    this.consumers.record({ ...request, role, name });
    return {};
  }

  @Route({
    get: '',
    right: 'configure',
    id: 'listConsumers',
    summary: 'The configuration state of each broker and gateway',
    response: z.object({ consumers: z.array(consumerSchema) }),
  })
  async list(@Headers() headers: IncomingHttpHeaders): Promise<{ consumers: readonly Consumer[] }> {
    const documents = await this.store.currentDocuments();
    const isVisible = (family: string): boolean => this.clients.mayConfigure(headers, `${family}:read`);
    return { consumers: this.consumers.list(documents, isVisible) };
  }
}
