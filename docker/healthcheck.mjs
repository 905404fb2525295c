// The health check of the images: exits with 0 if /livez returns 200, and with 1 otherwise.
//
// HTTPS can be turned on by a flag or a configuration file, which this process cannot see, so it tries both
// protocols. It does not verify the certificate, which need not name the loopback address; it sends no
// secret.
import http from 'node:http';
import https from 'node:https';
import { networkInterfaces } from 'node:os';

const TIMEOUT_MS = 4_000;
// Without IPv6, a process binds 0.0.0.0 instead of `::`.
const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((own) => own?.address === '::1');
const LOOPBACK_OF_WILDCARD = { '0.0.0.0': '127.0.0.1', '::': hasIpv6 ? '::1' : '127.0.0.1' };

const { RINGWATCH_LISTEN: listen = '0.0.0.0', RINGWATCH_HTTP_PORT: port, RINGWATCH_HTTPS } = process.env;
const bare = listen.replace(/^\[|\]$/g, '');
const host = LOOPBACK_OF_WILDCARD[bare] ?? bare;
const signal = AbortSignal.timeout(TIMEOUT_MS);

/** Resolves with the status code, or with the error message if there is no response. */
function probe(client) {
  return new Promise((resolve) => {
    client
      .get({ host, port, path: '/livez', rejectUnauthorized: false, signal }, (response) =>
        resolve(response.statusCode),
      )
      .on('error', (error) => resolve(error.message));
  });
}

const results = [];
for (const client of RINGWATCH_HTTPS === 'true' ? [https, http] : [http, https]) {
  results.push(await probe(client));
  if (results.includes(200)) process.exit(0);
}
console.error(`GET /livez on ${host}, port ${port}, failed: ${results.join('; ')}`);
process.exit(1);
