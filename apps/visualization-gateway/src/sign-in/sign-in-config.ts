import { isLoopback } from '@ringwatch/service';
import { AUTH_METHODS } from '@ringwatch/sign-in';
import { z } from 'zod';

/** The flags of sign-in through an OIDC issuer. */
export const signInConfig = z.object({
  oidcIssuer: z
    .string()
    .refine(isSecureUrl, 'expected an https URL, or http on loopback')
    .optional()
    .describe('Issuer at which dashboard users sign in: a key of "issuers" in the access rules'),
  oidcClientId: z.string().min(1).optional().describe('Client id of the dashboard at the OIDC issuer'),
  oidcClientSecretFile: z
    .string()
    .min(1)
    .optional()
    .describe('File with the OIDC client secret; omit it for a public client'),
  oidcAuthMethod: z.enum(AUTH_METHODS).optional().meta({
    description: 'Authentication method that the OIDC client is registered for',
    defaultText: 'client_secret_basic, then client_secret_post if the issuer rejects it',
  }),
  oidcScopes: z.array(z.string().min(1)).max(32).optional().meta({
    description: 'Scopes to request at sign-in, besides openid',
    defaultText: "profile, email and the role claim's name, if the issuer lists them",
  }),
  publicUrl: z
    .url({ protocol: /^https?$/ })
    .optional()
    .describe('URL at which browsers open the dashboard, with any path prefix; its origin is allowed'),
});

/** Whether traffic to the URL is safe from eavesdroppers. Browsers keep Secure cookies only for such URLs. */
export function isSecureUrl(url: string): boolean {
  if (!URL.canParse(url)) return false;
  const { protocol, hostname } = new URL(url);
  return protocol === 'https:' || (protocol === 'http:' && isLoopback(hostname));
}
