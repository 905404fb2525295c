import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Delete, Headers, HttpCode, Post, Res } from '@nestjs/common';
import { Fault } from '@ringwatch/kernel';
import { Clients, type Access } from '@ringwatch/service';
import type { FastifyReply } from 'fastify';
import { checkQuery } from './check-query.ts';
import { signInBody } from './rest-schemas.ts';
import { BrowserSessions } from './sign-in/browser-sessions.ts';
import { isSecureUrl } from './sign-in/sign-in-config.ts';

/** Sign-in and sign-out. A session cookie replaces the token. */
@Controller('api/v1/session')
export class SessionController {
  constructor(
    private readonly clients: Clients,
    private readonly sessions: BrowserSessions,
  ) {}

  @Post()
  @HttpCode(204)
  signIn(@Body() body: unknown, @Res({ passthrough: true }) reply: FastifyReply): void {
    const { token } = checkQuery(signInBody, body);
    if (!keepsCookies(reply.request.headers.origin))
      throw new Fault('failed_precondition', 'browsers keep a session cookie only over HTTPS; use https://', {
        reason: 'sign_in_needs_https',
      });
    void reply.header('set-cookie', this.#access.signIn(token, this.clients.addressOf(reply.request.raw)));
  }

  @Delete()
  @HttpCode(204)
  async signOut(
    @Headers() headers: IncomingHttpHeaders,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): Promise<void> {
    const hadSession = this.#access.hasSession(headers);
    void reply.header('set-cookie', this.#access.signOut(headers));
    if (hadSession) await this.sessions.publishSignOuts();
  }

  get #access(): Access {
    if (this.clients.access !== undefined) return this.clients.access;
    const detail = 'cannot sign in or out: authentication is off, because the gateway runs without --access';
    throw new Fault('failed_precondition', detail, { reason: 'no_access_rules' });
  }
}

/** False if a browser at `origin` would drop the session cookie. Programs send no origin. */
function keepsCookies(origin: string | undefined): boolean {
  return origin === undefined || !URL.canParse(origin) || isSecureUrl(origin);
}
