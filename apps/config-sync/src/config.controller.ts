import type { Metadata, ServerUnaryCall } from '@grpc/grpc-js';
import { Controller } from '@nestjs/common';
import { GrpcMethod } from '@nestjs/microservices';
import { ConfigStore, type WriteOptions } from '@ringwatch/config-store';
import type * as wire from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { Clients } from '@ringwatch/service';
import { headersOf } from '@ringwatch/service/nest';
import { memberIn } from '@ringwatch/tls';
import { fromStored, fromWrite, parseValue } from './document-message.ts';

type Call = Pick<ServerUnaryCall<unknown, unknown>, 'metadata' | 'getAuthContext'>;

/** The gRPC handlers for documents. */
@Controller()
export class ConfigController {
  constructor(
    private readonly store: ConfigStore,
    private readonly clients: Clients,
  ) {}

  @GrpcMethod('ConfigService', 'PutDocument')
  async putDocument(
    request: wire.PutDocumentRequest,
    _metadata: Metadata,
    call: Call,
  ): Promise<wire.Document> {
    const { family, key, valueJson } = request;
    const options = this.#optionsOf(request, call);
    return fromWrite(await this.store.putJson(family, key, parseValue(valueJson), options));
  }

  @GrpcMethod('ConfigService', 'GetDocument')
  async getDocument(
    { family, key }: wire.GetDocumentRequest,
    _metadata: Metadata,
    call: Call,
  ): Promise<wire.Document> {
    this.#admit(`${family}:read`, call);
    return fromStored(await this.store.get(family, key));
  }

  @GrpcMethod('ConfigService', 'ListDocuments')
  async listDocuments(
    { family }: wire.ListDocumentsRequest,
    _metadata: Metadata,
    call: Call,
  ): Promise<wire.ListDocumentsReply> {
    this.#admit(`${family}:read`, call);
    return { documents: (await this.store.list(family)).documents.map(fromStored) };
  }

  @GrpcMethod('ConfigService', 'DeleteDocument')
  async deleteDocument(
    request: wire.DeleteDocumentRequest,
    _metadata: Metadata,
    call: Call,
  ): Promise<wire.Document> {
    return fromWrite(await this.store.delete(request.family, request.key, this.#optionsOf(request, call)));
  }

  #optionsOf({ family, ifVersion, reason }: wire.DeleteDocumentRequest, call: Call): WriteOptions {
    if (family === 'access' && this.clients.access?.isLocal === false)
      throw new Fault('permission_denied', 'access rules are written over HTTP', { reason: 'http_only' });
    return { by: this.#admit(family, call), reason, ...(ifVersion !== undefined && { ifVersion }) };
  }

  /** @returns the caller's name, if known. @throws {Fault} if its token does not cover the scope. */
  #admit(scope: string, call: Call): string | undefined {
    const member = memberIn(call.getAuthContext().sslPeerCertificate?.subjectaltname);
    if (member !== undefined) return `${member.role}/${member.name}`;
    const headers = headersOf(call.metadata);
    // Without a token, the listener admits only the owner.
    if (headers.authorization === undefined) return undefined;
    this.clients.check(headers, `configure:${scope}`);
    return this.clients.nameOf(headers);
  }
}
