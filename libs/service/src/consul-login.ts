/** How a process reaches Consul and says who it is: for a client that this package does not know. */

interface OwnCertificate {
  readonly cert: string;
  readonly key: string;
}

export interface ConsulLogin {
  readonly url: string;
  readonly token: string | undefined;
  readonly tokenFile: string | undefined;
  /** The certificate of this moment, for a server that asks for one. */
  readonly tls: (() => OwnCertificate) | undefined;
}

/** @returns undefined where no Consul is configured. */
export function consulLoginOf(
  config: {
    readonly consulUrl?: string | undefined;
    readonly consulToken?: string | undefined;
    readonly consulTokenFile?: string | undefined;
  },
  certificates: { readonly current: { readonly context: OwnCertificate } } | undefined,
): ConsulLogin | undefined {
  const { consulUrl: url, consulToken: token, consulTokenFile: tokenFile } = config;
  if (url === undefined) return undefined;
  // Not its authority: that would take the place of those that the process trusts besides.
  const tls =
    certificates &&
    ((): OwnCertificate => {
      const { cert, key } = certificates.current.context;
      return { cert, key };
    });
  return { url, token, tokenFile, tls };
}
