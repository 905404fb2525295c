import type { IncomingHttpHeaders } from 'node:http';
import { Body, Controller, Headers, Res } from '@nestjs/common';
import { Fault } from '@ringwatch/kernel';
import { signInBody } from '@ringwatch/query-frontend/rest-schemas';
import { Clients, type Access } from '@ringwatch/service';
import type { FastifyReply } from 'fastify';
import type { z } from 'zod';
import { Route } from './route.ts';
import { BrowserSessions } from './sign-in/browser-sessions.ts';
import { isSecureUrl } from './sign-in/sign-in-config.ts';

/** Sign-in and sign-out. A session cookie replaces the token. */
@Controller('api/v1/session')
export class SessionController {
  constructor(
    private readonly clients: Clients,
    private readonly sessions: BrowserSessions,
  ) {}

  @Route({
    post: '',
    right: 'open',
    id: 'signIn',
    summary: 'Starts a session, and sets a cookie that replaces the token',
    body: signInBody,
  })
  signIn(
    @Body() { token }: z.output<typeof signInBody>,
    @Res({ passthrough: true }) reply: FastifyReply,
  ): void {
    if (!keepsCookies(reply.request.headers.origin))
      throw new Fault('failed_precondition', 'browsers keep a session cookie only over HTTPS; use https://', {
        reason: 'sign_in_needs_https',
      });
    void reply.header('set-cookie', this.#access.signIn(token, this.clients.addressOf(reply.request.raw)));
  }

  @Route({
    delete: '',
    right: 'open',
    id: 'signOut',
    summary: 'Ends the session and its live connections at every gateway',
  })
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
