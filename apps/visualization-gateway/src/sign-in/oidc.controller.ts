import { Controller, Header, Headers, Res } from '@nestjs/common';
import { Clients } from '@ringwatch/service';
import { OIDC_PATH, type Redirect } from '@ringwatch/sign-in';
import type { FastifyReply } from 'fastify';
import { z } from 'zod';
import { Route } from '../route.ts';
import { BrowserSessions } from './browser-sessions.ts';
import { oidcResponse, returnPath } from './oidc-schemas.ts';

const SEE_OTHER = 303;
/** The dashboard, relative to `start` and `callback`. Without an issuer, it offers the token form. */
const TO_DASHBOARD: Redirect = { location: '../../../../', cookies: [] };

/** Sign-in through an OIDC issuer. */
@Controller(OIDC_PATH)
export class OidcController {
  constructor(
    private readonly sessions: BrowserSessions,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    right: 'open',
    id: 'getOidcSignIn',
    summary: 'Returns whether sign-in through an OIDC issuer is available',
    response: oidcResponse,
    failure: null,
  })
  @Header('cache-control', 'no-store')
  describe(@Headers('cookie') cookies: string | undefined): z.output<typeof oidcResponse> {
    return this.sessions.oidc?.describe(cookies) ?? { url: null, error: null };
  }

  @Route({
    get: 'start',
    right: 'open',
    id: 'startOidcSignIn',
    summary: 'Starts a sign-in by authorization code with PKCE',
    query: z.object({ return: returnPath }),
    status: SEE_OTHER,
    success: { description: 'To the issuer, or after a failure to the dashboard' },
    failure: null,
    validate: 'in-handler',
  })
  async start(@Res() reply: FastifyReply): Promise<void> {
    redirect(reply, await this.sessions.oidc?.start(queryOf(reply).get('return') ?? '/'));
  }

  @Route({
    get: 'callback',
    right: 'open',
    id: 'finishOidcSignIn',
    summary: "Receives the issuer's redirect and sets the session cookie",
    status: SEE_OTHER,
    success: { description: 'To the dashboard' },
    failure: null,
  })
  async callback(@Res() reply: FastifyReply): Promise<void> {
    const { headers, raw } = reply.request;
    const address = this.clients.addressOf(raw);
    redirect(reply, await this.sessions.oidc?.finish(queryOf(reply), headers.cookie, address));
  }
}

function queryOf({ request: { url } }: FastifyReply): URLSearchParams {
  return new URLSearchParams(url.replace(/^[^?]*/, ''));
}

function redirect(reply: FastifyReply, { location, cookies }: Redirect = TO_DASHBOARD): void {
  void reply
    .status(SEE_OTHER)
    .headers({ location, 'set-cookie': cookies, 'cache-control': 'no-store' })
    .send();
}
