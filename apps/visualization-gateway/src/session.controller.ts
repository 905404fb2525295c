import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Delete, Headers, HttpCode, Post, Res } from '@nestjs/common';
import { Fault } from '@ringwatch/kernel';
import { Clients, isLoopback, type Access } from '@ringwatch/service';
import type { FastifyReply } from 'fastify';
import { checkQuery } from './check-query.ts';
import { signInBody } from './rest-schemas.ts';

/** Signing in and out: a cookie takes the place of the token. */
@Controller('api/v1/session')
export class SessionController {
  constructor(private readonly clients: Clients) {}

  @Post()
  @HttpCode(204)
  signIn(@Body() body: unknown, @Res({ passthrough: true }) reply: FastifyReply): void {
    const { token } = checkQuery(signInBody, body);
    if (!keepsCookies(reply.request.headers.origin))
      throw new Fault('failed_precondition', 'browsers keep a session over HTTPS only', {
        reason: 'sign_in_needs_https',
      });
    void reply.header('set-cookie', this.#access.signIn(token, this.clients.addressOf(reply.request.raw)));
  }

  @Delete()
  @HttpCode(204)
  signOut(@Headers() headers: IncomingHttpHeaders, @Res({ passthrough: true }) reply: FastifyReply): void {
    void reply.header('set-cookie', this.#access.signOut(headers));
  }

  get #access(): Access {
    if (this.clients.access !== undefined) return this.clients.access;
    const detail = 'this gateway has no access rules: every client may do everything';
    throw new Fault('failed_precondition', detail, { reason: 'no_access_rules' });
  }
}

/** Of a session; programs may do as they like. */
function keepsCookies(origin: string | undefined): boolean {
  if (origin === undefined || !URL.canParse(origin)) return true;
  const { protocol, hostname } = new URL(origin);
  return protocol === 'https:' || isLoopback(hostname.replace(/^\[|\]$/g, ''));
}
