export { AUTH_METHODS } from './auth-methods.ts';
export { OidcClient, readSecret } from './oidc-client.ts';
export { OIDC_PATH, OidcSignIn, type Redirect } from './oidc-sign-in.ts';
export { openSignOutFile } from './sign-out-file.ts';
