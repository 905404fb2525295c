/** The JSON format of access rules. */

export interface TokenRule {
  /** The person or program that holds the token. */
  readonly name: string;
  readonly role: string;
  /** SHA-256 of the token's secret, hex. */
  readonly hash: string;
  /** ISO 8601. */
  readonly expires?: string;
  /** The time of revocation, ISO 8601. The token is refused whenever this field is present. */
  readonly revoked?: string;
  /** Incrementing it ends all sessions that started with the token. Default: 0. */
  readonly generation?: number;
}

/** Limits for each client that has a role. An absent field means no limit. */
export interface RoleLimits {
  readonly reportsPerSecond?: number;
  /** Values in reports. */
  readonly samplesPerSecond?: number;
  /** Hosts that report for the first time. */
  readonly newHostsPerHour?: number;
  /** Concurrent queries. */
  readonly queries?: number;
  /** Open WebSockets. */
  readonly viewers?: number;
}

/** An issuer whose signed tokens (JWT, RFC 7519) are accepted. */
export interface IssuerRule {
  /** The required `aud` claim. */
  readonly audience: string;
  /** URL of the issuer's JWK set. */
  readonly keys: string;
  /** The name or dotted path of the claim that holds the roles. Default: `roles`. */
  readonly claim?: string;
  /** Maps claim values to ringwatch roles. The first entry that the token has wins. */
  readonly roles: Readonly<Record<string, string>>;
  /** Tokens issued before this time are revoked, ISO 8601. */
  readonly after?: string;
}

/** The content of `access.json`, or of the configuration document `access/rules`. */
export interface AccessDocument {
  readonly version: 1;
  /** Rights by role. `report:web-*` and `read:web-*` cover some hosts, `configure:routes` one family. */
  readonly roles: Readonly<Record<string, readonly string[]>>;
  /** By token id. */
  readonly tokens: Readonly<Record<string, TokenRule>>;
  /** By the `iss` claim. */
  readonly issuers?: Readonly<Record<string, IssuerRule>>;
  /** By role. */
  readonly limits?: Readonly<Record<string, RoleLimits>>;
}
