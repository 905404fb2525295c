/** The only request that the agent sends to the Docker Engine API, or to Podman's compatible API. */
import { get, type IncomingMessage } from 'node:http';
import { Fault } from '@ringwatch/kernel';

const TIMEOUT_MS = 3_000;
const RESPONSE_BYTES_MAX = 8 * 1024 * 1024;

/** Returns the names of the running containers by id. */
export async function listDockerNames(socketPath: string): Promise<ReadonlyMap<string, string>> {
  const containers: unknown = JSON.parse(await request(socketPath, '/containers/json'));
  if (!Array.isArray(containers)) throw new Fault('data_loss', 'the response is not a list of containers');
  const names = new Map<string, string>();
  for (const { Id: id, Names: aliases } of containers as { Id: string; Names?: string[] }[]) {
    // A linked container also has names such as `/web/db`.
    const name = aliases?.find((alias) => alias.lastIndexOf('/') === 0);
    if (name !== undefined) names.set(id, name.slice(1));
  }
  return names;
}

async function request(socketPath: string, path: string): Promise<string> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    get({ socketPath, path, agent: false, signal }, resolve).on('error', reject);
  });
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > RESPONSE_BYTES_MAX)
      throw new Fault('resource_exhausted', `the response to ${path} exceeds ${RESPONSE_BYTES_MAX} bytes`);
  }
  if (response.statusCode !== 200)
    throw new Fault('unavailable', `the response to ${path} has the status ${response.statusCode}`);
  return Buffer.concat(chunks).toString();
}
