/**
 * Finds the chain from a server's certificate to a trusted CA. Node does not expose the chain that OpenSSL
 * has verified: its own follows whatever the server sends, also an expired cross-signed certificate.
 *
 * The search checks only signatures and dates. OpenSSL alone decides whether a server is trusted.
 */
import { X509Certificate } from 'node:crypto';
import { getCACertificates } from 'node:tls';

/** The server's certificate, and then each issuer. */
export type Chain = readonly X509Certificate[];

/** The PEM texts of trusted certificates by subject. Parsed certificates would take more memory. */
type TrustStore = ReadonlyMap<string, readonly string[]>;

const PEM = /-----BEGIN [A-Z\d ]*CERTIFICATE-----[^-]+-----END [A-Z\d ]+-----/g;
const defaultStores = new WeakMap<readonly string[], TrustStore>();

/**
 * Returns the chain that lasts longest, because clients use it once the others have expired. It has expired
 * if all have. Returns undefined if no chain reaches a trusted CA.
 * @param sent the certificates of the server, with its own first
 * @param ca the text of `ca_file`, which replaces the default CAs
 */
export function findTrustPath(sent: Chain, ca: string | undefined, nowMs: number): Chain | undefined {
  const store = ca === undefined ? loadDefaultStore() : indexBySubject(ca.match(PEM) ?? []);
  const listTrusted = (name: string): X509Certificate[] =>
    (store.get(toKey(name)) ?? []).map((pem) => new X509Certificate(pem));
  const reached = new Set<string>();
  const open: Chain[] = [sent.slice(0, 1)];
  for (let chain = open.pop(); chain !== undefined; chain = open.pop()) {
    const last = chain.at(-1) as X509Certificate;
    if (listTrusted(last.subject).some(({ raw }) => raw.equals(last.raw))) return chain;
    for (const issuer of [...listTrusted(last.issuer), ...sent.filter(({ ca: isCa }) => isCa)]) {
      if (reached.has(issuer.fingerprint256) || issuer.validFromDate.getTime() > nowMs) continue;
      if (!last.checkIssued(issuer) || !last.verify(issuer.publicKey)) continue;
      reached.add(issuer.fingerprint256);
      open.push([...chain, issuer]);
    }
    // Of two chains that last equally long, the shorter one is next.
    open.sort((a, b) => findFirstExpiry(a) - findFirstExpiry(b) || b.length - a.length);
  }
  return undefined;
}

/** Returns Unix seconds. */
export function findFirstExpiry(certificates: readonly X509Certificate[]): number {
  return Math.min(...certificates.map(({ validToDate }) => validToDate.getTime() / 1_000));
}

export function isRoot({ subject, issuer }: X509Certificate): boolean {
  return toKey(subject) === toKey(issuer);
}

/** Node returns the same array until the default CAs change. */
function loadDefaultStore(): TrustStore {
  const pems = getCACertificates('default');
  const store = defaultStores.get(pems) ?? indexBySubject(pems);
  defaultStores.set(pems, store);
  return store;
}

function indexBySubject(pems: readonly string[]): TrustStore {
  const store = new Map<string, string[]>();
  for (const pem of pems) {
    try {
      const key = toKey(new X509Certificate(pem).subject);
      store.set(key, [...(store.get(key) ?? []), pem]);
    } catch {
      // OpenSSL does not trust a corrupt certificate either.
    }
  }
  return store;
}

/** Names match in any case. Node returns undefined for an empty name. */
function toKey(name: string | undefined): string {
  return name?.toLowerCase() ?? '';
}
