import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Header, Headers, Param, Query, Req, Res } from '@nestjs/common';
import type { EnrolmentListing, HostGrant, JoinInvitation } from '@ringwatch/enrolment';
import { Clients } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { z } from 'zod';
import * as schemas from './setup-schemas.ts';
import { Setup } from './setup.ts';

type IdPath = z.output<typeof schemas.idPath>;

/** The routes of the Add page, of `ringwatch join`, and of joining machines. */
@Controller('api/v1')
export class SetupController {
  constructor(
    private readonly setup: Setup,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: 'setup',
    right: 'configure',
    id: 'getSetup',
    summary: 'Returns the files and addresses with which data sources and receivers are added',
    response: schemas.setupResponse,
  })
  describe(): Promise<z.output<typeof schemas.setupResponse>> {
    return this.setup.describe();
  }

  @Route({
    get: 'join/ca.crt',
    right: 'open',
    id: 'getJoinAuthority',
    summary: "Returns the CA's certificate, in DER",
    status: 200,
    success: { content: { 'application/pkix-cert': {} } },
  })
  async downloadAuthority(@Res() reply: FastifyReply): Promise<void> {
    const authority = await this.setup.enrolment.readAuthority();
    await reply.type('application/pkix-cert').send(authority);
  }

  @Route({
    get: 'join/agent.tgz',
    right: 'open',
    id: 'getJoinPackage',
    summary: "Returns the agent's package",
    query: schemas.packageQuery,
    status: 200,
    success: { content: { 'application/gzip': {} } },
  })
  downloadPackage(
    @Query() { id }: z.output<typeof schemas.packageQuery>,
    @Res() reply: FastifyReply,
  ): Promise<void> {
    return sendFile(reply, 'application/gzip', this.setup.enrolment.findPackage(id));
  }

  @Route({
    get: 'join/node',
    right: 'open',
    id: 'getJoinRuntime',
    summary: "Returns the server's Node.js program, for a machine without a suitable one",
    status: 200,
    success: { content: { 'application/octet-stream': {} } },
  })
  downloadRuntime(@Res() reply: FastifyReply): Promise<void> {
    return sendFile(reply, 'application/octet-stream', this.setup.enrolment.findRuntime());
  }

  @Route({
    post: 'join/host',
    right: 'open',
    id: 'enrolHost',
    summary: "Registers a host's token; the request needs a join token",
    body: schemas.enrolBody,
    response: schemas.grantResponse,
  })
  enrol(
    @Req() request: FastifyRequest,
    @Body() body: z.output<typeof schemas.enrolBody>,
  ): Promise<HostGrant> {
    return this.setup.enrol(request.raw, body);
  }

  @Route({
    get: 'join/host',
    right: 'report',
    id: 'getEnrolledHost',
    summary: "Returns the host and the brokers of the caller's token",
    response: schemas.grantResponse,
  })
  readGrant(@Headers() headers: IncomingHttpHeaders): HostGrant {
    return this.setup.enrolment.grantOf(this.clients.identify(headers)?.role ?? '');
  }

  @Route({
    get: 'join',
    right: 'operate',
    id: 'listEnrolment',
    summary: 'Lists the join tokens and the enrolled hosts',
    response: schemas.listResponse,
  })
  list(): Promise<EnrolmentListing> {
    return this.setup.hosts.list();
  }

  @Route({
    post: 'join/tokens',
    right: 'operate',
    id: 'createJoinToken',
    summary: 'Creates a join token, and returns the command that uses it',
    body: schemas.inviteBody,
    response: schemas.inviteResponse,
  })
  @Header('cache-control', 'no-store')
  invite(@Body() { lifetimeMs }: z.output<typeof schemas.inviteBody>): Promise<JoinInvitation> {
    return this.setup.invite(lifetimeMs);
  }

  @Route({
    delete: 'join/tokens/:id',
    right: 'operate',
    id: 'revokeJoinToken',
    summary: 'Revokes a join token; the hosts that it admitted stay',
    params: schemas.idPath,
  })
  revokeToken(@Param() { id }: IdPath): Promise<void> {
    return this.setup.enrolment.revokeToken(id);
  }

  @Route({
    post: 'join/hosts/:id/revoke',
    right: 'operate',
    id: 'revokeEnrolledHost',
    summary: "Revokes a host's token; its id stays taken",
    params: schemas.idPath,
  })
  revokeHost(@Param() { id }: IdPath): Promise<void> {
    return this.setup.hosts.revokeHost(id);
  }

  @Route({
    post: 'join/hosts/:id/release',
    right: 'operate',
    id: 'releaseHostId',
    summary: "Revokes a host's token, and lets a machine join with its id",
    params: schemas.idPath,
  })
  releaseHost(@Param() { id }: IdPath): Promise<void> {
    return this.setup.hosts.releaseHost(id);
  }
}

/** The downloads need no token, so no request may hold a whole file in memory. */
async function sendFile(reply: FastifyReply, type: string, path: string): Promise<void> {
  const { size } = await stat(path);
  await reply.type(type).header('content-length', size).send(createReadStream(path));
}
