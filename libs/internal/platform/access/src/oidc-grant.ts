/** The result of an authorization code grant whose state and nonce have been checked. */
export interface OidcGrant {
  readonly clientId: string;
  readonly idToken: string;
  readonly accessToken: string;
  /** Fetches the issuer's UserInfo for the subject. */
  readonly userInfo: (sub: string) => Promise<object>;
}
