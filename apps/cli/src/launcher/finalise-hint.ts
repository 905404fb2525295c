/** Reminds the user to finalise an upgrade. The launcher upgrades all its brokers at once, so it is due. */
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { CLUSTER_VERSION } from '@ringwatch/cluster';

const TIMEOUT_MS = 3_000;

/** Resolves with undefined if the cluster is finalised, or if the broker does not report its version. */
export async function finaliseHint(brokerUrl: string): Promise<string | undefined> {
  const version = await clusterVersionAt(brokerUrl).catch(() => undefined);
  if (version === undefined || version >= CLUSTER_VERSION) return undefined;
  return `  This data was written by an earlier release. Alerts do not survive a restart until you run:

    npx ringwatch --broker ${brokerUrl} finalise

  The earlier release cannot open the data afterwards.
`;
}

/** Avoids `fetch`, whose implementation would stay in the launcher's memory. */
async function clusterVersionAt(brokerUrl: string): Promise<number | undefined> {
  const options = { agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) };
  const request = get(`${brokerUrl}/api/v1/cluster?consistent=true`, options);
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  request.on('error', () => undefined);
  return ((await json(response)) as { readonly version?: number }).version;
}
