/** Assembles a gateway's sessions, shared sign-outs and OIDC sign-in. */
import { join } from 'node:path';
import { Fault } from '@ringwatch/kernel';
import { systemClock as clock } from '@ringwatch/kernel/system';
import { Sessions, type ServiceProcess } from '@ringwatch/service';
import { OIDC_PATH, OidcClient, OidcSignIn, readSecret } from '@ringwatch/sign-in';
import type { GatewayConfig } from '../config.ts';
import { shareSignOuts, type BrokerLink } from './shared-sign-outs.ts';
import { isSecureUrl } from './sign-in-config.ts';

export class BrowserSessions {
  private constructor(
    /** Undefined without `--oidc-issuer`. */
    readonly oidc: OidcSignIn | undefined,
    /** Saves the sign-outs and sends them to the brokers. */
    readonly publishSignOuts: () => Promise<void>,
  ) {}

  /** @throws {Fault} `failed_precondition` if the sign-in flags or the session keys are unusable. */
  static async open(service: ServiceProcess<GatewayConfig>, link: BrokerLink): Promise<BrowserSessions> {
    const { config, access, logger } = service;
    const flags = oidcFlags(config);
    if (access === undefined) return new BrowserSessions(undefined, () => Promise.resolve());
    if (flags?.secretFile !== undefined) await readSecret(flags.secretFile);
    // Rules in the configuration may arrive later.
    if (flags !== undefined && !access.isConfigured) access.issuer(flags.issuer);
    const { sessionKeys = join(config.dataDir, 'session-keys.json') } = config;
    const sessions = await Sessions.open(sessionKeys, clock, logger);
    access.useSessions(sessions);
    const publishSignOuts = await shareSignOuts(service, sessions.signOuts, link);
    if (flags === undefined) return new BrowserSessions(undefined, publishSignOuts);
    const client = new OidcClient({
      ...flags,
      redirectUri: `${flags.publicUrl}${OIDC_PATH}/callback`,
      clock,
    });
    const oidc = new OidcSignIn({ ...flags, client, access, sessions, clock, logger });
    return new BrowserSessions(oidc, publishSignOuts);
  }
}

/** The origins of the dashboard besides the gateway's own. */
export function allowedOriginsOf({ allowedOrigins, publicUrl }: GatewayConfig): readonly string[] {
  return publicUrl === undefined ? allowedOrigins : [...allowedOrigins, new URL(publicUrl).origin];
}

function oidcFlags(config: GatewayConfig) {
  const { oidcIssuer: issuer, oidcClientId: clientId, oidcClientSecretFile: secretFile, publicUrl } = config;
  const { oidcAuthMethod: authMethod } = config;
  if (authMethod !== undefined && secretFile === undefined)
    throw needs(`--oidc-client-secret-file for --oidc-auth-method ${authMethod}`);
  if ((issuer ?? clientId ?? secretFile ?? config.oidcScopes) === undefined) return undefined;
  if (issuer === undefined) throw needs('--oidc-issuer');
  if (clientId === undefined) throw needs('--oidc-client-id');
  if (config.access === undefined) throw needs('--access');
  if (publicUrl === undefined) throw needs('--public-url, the URL at which browsers open the dashboard');
  if (!isSecureUrl(publicUrl)) throw needs('an https --public-url, because the session cookie is Secure');
  const { origin, pathname } = new URL(publicUrl);
  const root = `${origin}${pathname.replace(/\/?$/, '/')}`;
  return { issuer, clientId, secretFile, authMethod, scopes: config.oidcScopes, publicUrl: root };
}

function needs(flag: string): Fault {
  return new Fault('failed_precondition', `OIDC sign-in needs ${flag}`, { reason: 'sign_in_failed' });
}
