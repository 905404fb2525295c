/** Consul connection settings, typed structurally so that this package needs no Consul client. */

interface OwnCertificate {
  readonly cert: string;
  readonly key: string;
}

export interface ConsulLogin {
  readonly url: string;
  readonly token: string | undefined;
  readonly tokenFile: string | undefined;
  /** Returns the current client certificate, for a server that requests one. */
  readonly tls: (() => OwnCertificate) | undefined;
  /** Called after each request with whether it reached Consul. */
  readonly onResult?: (isReachable: boolean) => void;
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
  // The CA is omitted, because passing it would replace the process's other trusted CAs.
  const tls =
    certificates &&
    ((): OwnCertificate => {
      const { cert, key } = certificates.current.context;
      return { cert, key };
    });
  return { url, token, tokenFile, tls };
}
