/**
 * The CAs that an outgoing connection trusts unless it names its own: Node's, the machine's and the
 * cluster's. A connection with the option `ca`, such as one between members, trusts none of them.
 *
 * Both functions change the whole thread, so only ringwatch's own programs call them. A public library never
 * does.
 */
import { syncBuiltinESMExports } from 'node:module';
import tls from 'node:tls';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

/** A worker thread inherits the data under this key when it starts. */
const CLUSTER_CA_KEY = 'ringwatch.clusterCa';

let isHooked = false;
let isLoaded = false;
/** Node's own list and the machine's, without the cluster's CA, which a renewal replaces. */
let publicCas: readonly string[] | undefined;

/**
 * Makes this thread trust the CAs in OpenSSL's default locations, or in `SSL_CERT_FILE` and `SSL_CERT_DIR`.
 * Every entry point that opens connections calls it, also that of a worker thread.
 *
 * Loading the CAs takes about 100 ms and 7 MB per thread, and most threads never need them. They therefore
 * load for the first connection without `ca`. Every TLS client, even `fetch`, passes through this hook.
 */
export function trustMachineCas(): void {
  if (isHooked) return;
  isHooked = true;
  const { createSecureContext } = tls;
  tls.createSecureContext = (options) => {
    if (!isLoaded && !options?.ca) loadDefaultCas();
    return createSecureContext(options);
  };
  syncBuiltinESMExports();
}

/** Also trusts the cluster's CA, in place of its previous value, here and in the workers that start later. */
export function trustClusterCa(pem: string): void {
  trustMachineCas();
  setEnvironmentData(CLUSTER_CA_KEY, pem);
  isLoaded = false;
}

function loadDefaultCas(): void {
  publicCas ??= [...new Set([...tls.getCACertificates('default'), ...tls.getCACertificates('system')])];
  const clusterCa = getEnvironmentData(CLUSTER_CA_KEY) as string | undefined;
  tls.setDefaultCACertificates(clusterCa === undefined ? publicCas : [...publicCas, clusterCa]);
  isLoaded = true;
}
