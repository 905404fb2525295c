import { z } from 'zod';

export const oidcResponse = z.object({
  url: z.string().nullable().describe('The URL that starts a sign-in; null without --oidc-issuer'),
  error: z.string().nullable().describe("Why this browser's last sign-in failed"),
});

export const returnPath = z.string().optional().describe('The dashboard path to open after sign-in');
