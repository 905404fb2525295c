// A real S3 server for tests and benchmarks: SeaweedFS on loopback, with its telemetry off.
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findProgram } from './find-program.mjs';
import { dataFolder, freePort, startProcess } from './server-process.mjs';

const READY_MS = 90_000;
const PROBE_TIMEOUT_MS = 20_000;
const SERVICES = ['master', 'volume', 'filer', 's3'];
const BUCKET = 'ringwatch';
const KEYS = { accessKeyId: 'ringwatch-test', secretAccessKey: 'ringwatch-test-secret' };

/**
 * Starts a server with one empty bucket. It verifies the signature of each request.
 * @returns see `SeaweedFs` in index.d.mts, or `{ reason }` if the program is unavailable
 */
export async function startSeaweedFs({ folder, port } = {}) {
  const program = await findProgram('seaweedfs');
  if (program.reason !== undefined) return program;
  const data = await dataFolder(folder, 'seaweedfs');
  const credentialsFile = await writeCredentials(data.path);
  const ports = { 's3.port': port };
  for (const service of SERVICES)
    for (const flag of [`${service}.port`, `${service}.port.grpc`]) ports[flag] ??= await freePort();
  const url = `http://127.0.0.1:${ports['s3.port']}`;
  const start = () =>
    startProcess({
      path: program.path,
      folder: data,
      args: argumentsOf(data.path, ports),
      probe: () => isWritable(url),
      readyMs: READY_MS,
    });
  let server = await start();
  return {
    url,
    port: ports['s3.port'],
    bucket: BUCKET,
    credentialsFile,
    ...KEYS,
    get pid() {
      return server.pid;
    },
    createBucket: (name) => createBucket(url, name),
    kill: () => server.kill(),
    pause: () => server.pause(),
    resume: () => server.resume(),
    restart: async () => {
      await server.kill();
      server = await start();
    },
    stop: async () => {
      // A graceful shutdown takes several seconds.
      await server.kill();
      await server.stop();
      // No flag moves these sockets into the data folder.
      for (const service of SERVICES)
        await rm(`/tmp/seaweedfs-${service}-grpc-${ports[`${service}.port.grpc`]}.sock`, { force: true });
    },
  };
}

function argumentsOf(folder, ports) {
  return [
    '-logtostderr=true',
    'server',
    '-s3',
    `-dir=${folder}`,
    '-ip=127.0.0.1',
    '-ip.bind=127.0.0.1',
    '-master.telemetry=false',
    '-master.peers=none',
    '-master.volumeSizeLimitMB=1024',
    '-volume.max=100',
    '-volume.minFreeSpace=100MiB',
    '-s3.port.iceberg=0',
    `-s3.config=${join(folder, 'identities.json')}`,
    `-s3.localSocket=${join(folder, 's3.sock')}`,
    `-filer.localSocket=${join(folder, 'filer.sock')}`,
    ...Object.entries(ports).map(([flag, port]) => `-${flag}=${port}`),
  ];
}

/** Writes the keys for the server and for its clients, and returns the path of the clients' file. */
async function writeCredentials(folder) {
  const { accessKeyId: accessKey, secretAccessKey: secretKey } = KEYS;
  const identity = { name: 'test', credentials: [{ accessKey, secretKey }], actions: ['Admin'] };
  await writeFile(join(folder, 'identities.json'), JSON.stringify({ identities: [identity] }));
  const path = join(folder, 's3-credentials');
  await writeFile(
    path,
    `[default]\naws_access_key_id = ${accessKey}\naws_secret_access_key = ${secretKey}\n`,
  );
  return path;
}

async function createBucket(url, name) {
  const status = await send('PUT', `${url}/${name}`);
  if (status !== 200 && status !== 409) throw new Error(`cannot create the bucket ${name}: HTTP ${status}`);
}

/** A new server accepts one write, and then delays all others until its master has run for 15 s. */
async function isWritable(url) {
  await createBucket(url, BUCKET);
  const probe = `${url}/${BUCKET}/ready`;
  for (const body of ['first', 'second']) if ((await send('PUT', probe, body)) !== 200) return false;
  return (await send('DELETE', probe)) === 204;
}

async function send(method, url, body) {
  // Imported late, because this package must load before any dependency is installed.
  const { AwsClient } = await import('aws4fetch');
  const client = new AwsClient({ ...KEYS, service: 's3', region: 'us-east-1', retries: 0 });
  const response = await client.fetch(url, { method, body, signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) });
  await response.arrayBuffer();
  return response.status;
}
