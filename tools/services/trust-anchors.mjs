// Finds out which certificates of a server's chain a TLS client accepts as its CA.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Each certificate, with its issuer. The server presents `leaf` and `intermediate`. */
const ISSUERS = { root: undefined, intermediate: 'root', unrelated: 'root', leaf: 'intermediate' };

/**
 * @param connect sends a request to a URL with one trusted CA, and returns a function that closes the client
 * @returns the names of the certificates with which the request arrived
 */
export async function listTrustAnchors(connect) {
  const files = issueCertificates();
  const identity = { key: files.leaf.key, cert: files.leaf.cert + files.intermediate.cert };
  const anchors = [];
  for (const [name, { cert }] of Object.entries(files))
    if (await isTrusted(identity, (url) => connect(url, cert))) anchors.push(name);
  return anchors;
}

function issueCertificates() {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-anchors-'));
  const read = (file) => readFileSync(join(folder, file), 'utf8');
  const files = {};
  for (const [name, issuer] of Object.entries(ISSUERS)) {
    const request = `req -x509 -newkey ed25519 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.pem`;
    const signer = issuer === undefined ? '' : ` -CA ${issuer}.pem -CAkey ${issuer}.key`;
    const args = `${request}${signer} -addext subjectAltName=IP:127.0.0.1`.split(' ');
    execFileSync('openssl', args, { cwd: folder, stdio: 'ignore' });
    files[name] = { key: read(`${name}.key`), cert: read(`${name}.pem`) };
  }
  rmSync(folder, { recursive: true });
  return files;
}

async function isTrusted(identity, connect) {
  const server = createServer(identity);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const verdict = new Promise((resolve) => {
    server.on('request', () => resolve(true));
    server.on('connection', (socket) => socket.on('close', () => resolve(false)));
  });
  const close = connect(`https://127.0.0.1:${server.address().port}`);
  return verdict.finally(() => {
    close();
    server.close();
    server.closeAllConnections();
  });
}
