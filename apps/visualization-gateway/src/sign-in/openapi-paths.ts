import { z } from 'zod';
import type { ZodOpenApiPathsObject } from 'zod-openapi';

export const oidcResponse = z.object({
  url: z.string().nullable().describe('The URL that starts a sign-in; null without --oidc-issuer'),
  error: z.string().nullable().describe("Why this browser's last sign-in failed"),
});

const returnPath = z.string().optional().describe('The dashboard path to open after sign-in');

export const OIDC_PATHS: ZodOpenApiPathsObject = {
  '/api/v1/session/oidc': {
    get: {
      operationId: 'getOidcSignIn',
      summary: 'Returns whether sign-in through an OIDC issuer is available',
      responses: { '200': { description: 'OK', content: { 'application/json': { schema: oidcResponse } } } },
    },
  },
  '/api/v1/session/oidc/start': {
    get: {
      operationId: 'startOidcSignIn',
      summary: 'Starts a sign-in by authorization code with PKCE',
      requestParams: { query: z.object({ return: returnPath }) },
      responses: { '303': { description: 'To the issuer, or after a failure to the dashboard' } },
    },
  },
  '/api/v1/session/oidc/callback': {
    get: {
      operationId: 'finishOidcSignIn',
      summary: "Receives the issuer's redirect and sets the session cookie",
      responses: { '303': { description: 'To the dashboard' } },
    },
  },
};
