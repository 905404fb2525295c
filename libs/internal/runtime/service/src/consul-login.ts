/** Consul connection settings, typed structurally so that this package needs no Consul client. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Fault } from '@ringwatch/kernel';

interface OwnCertificate {
  readonly cert: string;
  readonly key: string;
}

interface ConsulTls extends OwnCertificate {
  readonly ca?: string;
}

/** Node's TLS client presents no certificate for these values. */
const NO_CERTIFICATE: OwnCertificate = { cert: '', key: '' };

export interface ConsulLogin {
  readonly url: string;
  readonly token: string | undefined;
  readonly tokenFile: string | undefined;
  /** Returns the current client certificate, for a server that requests one, and the CA to trust. */
  readonly tls: (() => ConsulTls) | undefined;
  /** Called after each request with whether it reached Consul. */
  readonly onResult?: (isReachable: boolean) => void;
}

/**
 * @returns undefined where no Consul is configured.
 * @throws {Fault} `invalid_argument` if the CA file is unusable.
 */
export function consulLoginOf(
  config: {
    readonly consulUrl?: string | undefined;
    readonly consulToken?: string | undefined;
    readonly consulTokenFile?: string | undefined;
    readonly consulCaFile?: string | undefined;
  },
  certificates: { readonly current: { readonly context: OwnCertificate } } | undefined,
): ConsulLogin | undefined {
  const { consulUrl: url, consulToken: token, consulTokenFile: tokenFile } = config;
  if (url === undefined) return undefined;
  const ca = config.consulCaFile === undefined ? undefined : readCa(config.consulCaFile);
  if (ca === undefined && certificates === undefined) return { url, token, tokenFile, tls: undefined };
  const tls = (): ConsulTls => {
    const { cert, key } = certificates?.current.context ?? NO_CERTIFICATE;
    // The cluster's CA is omitted, because passing it would replace the process's other trusted CAs.
    return { cert, key, ...(ca !== undefined && { ca }) };
  };
  return { url, token, tokenFile, tls };
}

function readCa(path: string): string {
  try {
    const pem = readFileSync(path, 'utf8');
    // Node's TLS client silently ignores a CA that it cannot parse.
    // oxlint-disable-next-line typescript/no-meaningless-void-operator -- the constructor validates
    void new X509Certificate(pem);
    return pem;
  } catch (cause) {
    const { syscall, message } = cause as NodeJS.ErrnoException;
    const problem = syscall === undefined ? 'it has no certificate' : message;
    const remedy = "set --consul-ca-file (RINGWATCH_CONSUL_CA_FILE) to a PEM file with Consul's CA";
    const detail = `cannot read the CA file ${path}: ${problem}; ${remedy}`;
    throw new Fault('invalid_argument', detail, { cause });
  }
}
