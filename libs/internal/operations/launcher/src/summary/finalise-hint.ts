/** Reminds the user to finalise an upgrade. The launcher upgrades all its brokers at once, so it is due. */
import { CLUSTER_VERSION } from '@ringwatch/cluster';
import { hasFeature } from '@ringwatch/kernel';
import { getJson, type GetJson } from '../local-json.ts';

/**
 * Resolves with undefined if the cluster is finalised, or if the broker does not report its version.
 * @param target the flags with which the CLI reaches this system.
 */
export async function finaliseHint(
  brokerUrl: string,
  get: GetJson = getJson,
  target = `--broker ${brokerUrl}`,
): Promise<string | undefined> {
  const version = await clusterVersionAt(brokerUrl, get).catch(() => undefined);
  if (version === undefined || version >= CLUSTER_VERSION) return undefined;
  const effect = !hasFeature(version, 'committedAlerts')
    ? 'Alerts do not survive a restart'
    : 'Some new features are off';
  return `  This data was written by an earlier release. ${effect} until you run:

    npx ringwatch ${target} finalise

  The earlier release cannot open the data afterwards.
`;
}

async function clusterVersionAt(brokerUrl: string, get: GetJson): Promise<number | undefined> {
  const cluster = await get(`${brokerUrl}/api/v1/cluster?consistent=true`);
  return (cluster as { readonly version?: number }).version;
}
