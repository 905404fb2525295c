/** Explains a failed sign-in to the user. The explanation never repeats free text from a URL. */
import { Fault } from '@ringwatch/kernel';
import {
  AuthorizationResponseError,
  ClientError,
  ResponseBodyError,
  WWWAuthenticateChallengeError,
} from 'openid-client';

const SEE_LOG = "An operator can find the cause in the gateway's log.";
const BAD_CLIENT =
  'The identity provider rejected the gateway. ' +
  'Ask an operator to check the client id, the secret and --oidc-auth-method.';
/** By OAuth error code (RFC 6749). */
const EXPLANATIONS = new Map([
  ['access_denied', 'Sign-in was cancelled, or the identity provider denied access.'],
  ['invalid_client', BAD_CLIENT],
  ['unauthorized_client', BAD_CLIENT],
  ['invalid_grant', 'The sign-in code has expired or was already used. Sign in again.'],
  ['invalid_scope', 'The identity provider rejected a scope. Ask an operator to check --oidc-scopes.'],
]);

export function explainFailure(error: unknown): string {
  if (error instanceof Fault && error.code === 'permission_denied')
    return `Your account may not view this dashboard: ${error.detail}. Ask an operator for a role.`;
  if (error instanceof Fault) return `Sign-in failed: ${error.detail}.`;
  if (error instanceof AuthorizationResponseError || error instanceof ResponseBodyError)
    return EXPLANATIONS.get(error.error) ?? `The identity provider refused the sign-in. ${SEE_LOG}`;
  if (error instanceof WWWAuthenticateChallengeError) return BAD_CLIENT;
  if (error instanceof ClientError && error.code !== 'OAUTH_TIMEOUT')
    return `The identity provider sent an invalid response. ${SEE_LOG}`;
  return `The gateway cannot reach the identity provider. Try again later. ${SEE_LOG}`;
}

/** Describes the error for the log. The library's errors are not logged whole, because they hold tokens. */
export function causeOf(error: unknown): string {
  if (error instanceof AuthorizationResponseError || error instanceof ResponseBodyError)
    return `${error.error}: ${error.error_description ?? 'no description'}`;
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? `${error.message}: ${causeOf(error.cause)}` : error.message;
}
