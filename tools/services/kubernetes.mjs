// A real Kubernetes API server on loopback. It has no controllers and no nodes, so its objects start nothing.
import { generateKeyPairSync } from 'node:crypto';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { startEtcd } from './etcd.mjs';
import { findProgram } from './find-program.mjs';
import { dataFolder, freePort, startProcess } from './server-process.mjs';

const READY_MS = 90_000;

export async function startKubernetes() {
  const program = await findProgram('kubernetes');
  if (program.reason !== undefined) return program;
  const etcd = await startEtcd({ size: 1 });
  if (etcd.reason !== undefined) return etcd;
  const { path: folder } = await dataFolder(undefined, 'kubernetes');
  const port = await freePort();
  const address = {
    url: `https://127.0.0.1:${port}`,
    caFile: join(folder, 'apiserver.crt'),
    tokenFile: join(folder, 'token'),
  };
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
  await writeFile(join(folder, 'accounts.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
  const args = [
    '--advertise-address=127.0.0.1',
    '--authorization-mode=RBAC',
    '--bind-address=127.0.0.1',
    '--cert-dir=.',
    '--disable-admission-plugins=ServiceAccount',
    '--endpoint-reconciler-type=none',
    `--etcd-servers=${etcd.members[0].url}`,
    // It is on by default from version 1.35.
    '--feature-gates=PodTopologyLabelsAdmission=true',
    `--secure-port=${port}`,
    `--service-account-issuer=${address.url}`,
    '--service-account-key-file=accounts.key',
    '--service-account-signing-key-file=accounts.key',
    '--token-auth-file=users.csv',
  ];
  const probe = () =>
    call(address, 'GET', '/readyz').then(() => call(address, 'GET', '/api/v1/namespaces/default'));
  let server;
  const start = async (token) => {
    await writeFile(address.tokenFile, token);
    await writeFile(join(folder, 'users.csv'), `${token},admin,1,system:masters\n`);
    server = await startProcess({
      path: program.path,
      args,
      probe,
      folder: { path: folder },
      readyMs: READY_MS,
    });
  };
  await start('first');
  return {
    ...address,
    start,
    call: (method, path, body) => call(address, method, path, body),
    kill: () => server.kill(),
    stop: async () => {
      await server.kill();
      await etcd.stop();
      await rm(folder, { recursive: true });
    },
  };
}

async function call({ url, caFile, tokenFile }, method, path, body) {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const headers = { authorization: `Bearer ${await readFile(tokenFile, 'utf8')}`, 'content-type': type };
  const options = { method, headers, ca: await readFile(caFile), agent: false };
  const response = await new Promise((resolve, reject) => {
    request(url + path, options, resolve)
      .on('error', reject)
      .end(JSON.stringify(body));
  });
  const content = await text(response);
  if (response.statusCode >= 300) throw new Error(`${method} ${path} failed: ${content}`);
  return content;
}
