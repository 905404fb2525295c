// Certificates with chosen lifetimes, and loopback servers that present them, for the tests of checks.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const DAY_MS = 86_400_000;
const NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
/** Only `openssl ca` accepts dates in the past. */
const CA_CONFIG = `[ca]
default_ca = own
[own]
database = index.txt
new_certs_dir = .
rand_serial = yes
default_md = sha256
unique_subject = no
copy_extensions = copy
policy = names
[names]
organizationName = optional
commonName = supplied
`;

export function createTestAuthority({ rootDays = 365, intermediateDays = 200 } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-checked-'));
  const read = (file) => readFileSync(join(folder, file), 'utf8');
  const openssl = (command) => execFileSync('openssl', command.split(' '), { cwd: folder, stdio: 'pipe' });
  const sign = (name, signer, days, extension, key = `${NEW_KEY} -keyout ${name}.key`) => {
    openssl(`req ${key} -subj /O=Example/CN=${name} -addext ${extension} -out ${name}.csr`);
    const dates = `-startdate ${formatDate(-400)} -enddate ${formatDate(days)}`;
    const issuer = `-keyfile ${signer}.key ${signer === name ? '-selfsign' : `-cert ${signer}.pem`}`;
    openssl(`ca -batch -notext -config ca.cnf ${issuer} ${dates} -in ${name}.csr -out ${name}.pem`);
  };
  writeFileSync(join(folder, 'ca.cnf'), CA_CONFIG);
  writeFileSync(join(folder, 'index.txt'), '');
  sign('root', 'root', rootDays, 'basicConstraints=critical,CA:true');
  sign('intermediate', 'root', intermediateDays, 'basicConstraints=critical,CA:true');
  return {
    caFile: join(folder, 'root.pem'),
    issue(days, names = 'DNS:localhost,DNS:shop.example,IP:127.0.0.1') {
      sign('leaf', 'intermediate', days, `subjectAltName=${names}`);
      return { key: read('leaf.key'), cert: read('leaf.pem') + read('intermediate.pem') };
    },
    certify(name, signer, days, { extension = 'basicConstraints=critical,CA:true', rsaBits } = {}) {
      const newKey = rsaBits === undefined ? NEW_KEY : `-newkey rsa:${rsaBits} -nodes`;
      const hasKey = existsSync(join(folder, `${name}.key`));
      sign(name, signer, days, extension, `${hasKey ? '-new -key' : `${newKey} -keyout`} ${name}.key`);
      return { key: read(`${name}.key`), cert: read(`${name}.pem`) };
    },
    remove: () => rmSync(folder, { recursive: true }),
  };
}

export async function startWebServer(handler, identity) {
  const server = identity === undefined ? createServer(handler) : createTlsServer(identity, handler);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address();
  const address = `127.0.0.1:${port}`;
  return {
    address,
    url: `${identity === undefined ? 'http' : 'https'}://${address}`,
    present: (next) => server.setSecureContext(next),
    async stop() {
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      await closed;
    },
    async restart() {
      await once(server.listen(port, '127.0.0.1'), 'listening');
    },
  };
}

/** Returns the time `days` from now as `YYYYMMDDHHMMSSZ`. */
function formatDate(days) {
  return new Date(Date.now() + days * DAY_MS).toISOString().replaceAll(/[-:T]|\.\d+/g, '');
}
